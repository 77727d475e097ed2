/** Renders FRR configuration for a director with `daemon: external`, and for a router. */

import { type Address, type Family, getFamily } from '../../../model/address.ts';
import { isInternal, LEASE_INTERFACE, listPrefixes, RANKS } from '../../../model/config/bgp.ts';
import type { BgpPeerConfig } from '../../../model/config/schema/bgp.ts';
import { type DirectorRouting, describeHashPolicy, type MarkedRoutes, type RouterRouting } from './routing-subject.ts';

/** Marks the routes of leases inside FRR, so that the outbound policy needs no list of VIPs. */
const LEASE_TAG = 77;
const IP = { 4: 'ip', 6: 'ipv6' } as const;

interface Neighbour {
  readonly address: Address;
  readonly asn: number;
  readonly source: Address;
  readonly peer: BgpPeerConfig;
}

export function renderFrrDirector(routing: DirectorRouting): string {
  const { cluster, director, routerId, asn, families, sessions } = routing;
  const neighbours = sessions.map(({ peer, source }) => ({ ...peer, source: source.address, peer }));
  const redistribute = (family: Family): string[] => [`redistribute connected route-map lvs-leases${family}`];
  const isStandby = routing.marked.some(({ rank }) => rank.prepends > 0);
  const getOutbound = (peer: BgpPeerConfig): string =>
    isStandby && !isInternal(peer, asn) ? 'lvs-standby' : 'lvs-vips';
  const bgp = renderBgp({ asn, routerId, families, neighbours }, redistribute, ({ peer }) => [
    'lvs-none',
    getOutbound(peer),
  ]);
  return [
    `! FRR on director ${director} of cluster ${cluster}: exports the VIPs that the agent puts on ${LEASE_INTERFACE}.`,
    describeDaemons(neighbours),
    `! For a session that you have already, add "match tag ${LEASE_TAG}" as a permit entry to its outbound route map.`,
    '! An address family has only one "redistribute connected". If you have one, merge the two route maps.',
    ...families.flatMap((family) => renderLeaseMap(family, routing.marked)),
    ...renderBlock('route-map lvs-vips permit 10', [`match tag ${LEASE_TAG}`]),
    ...(isStandby ? renderStandbyMap(asn) : []),
    ...renderBlock('route-map lvs-none deny 10', []),
    ...renderBfd(neighbours),
    ...(asn === null ? ['! Add these lines with your own AS number, or export again with --asn:'] : []),
    ...bgp.map((line) => (asn === null ? `! ${line}` : line)),
  ].join('\n');
}

function renderStandbyMap(asn: number | null): string[] {
  const { med, prepends } = RANKS.standby.lease;
  const tag = `match tag ${LEASE_TAG}`;
  return [
    ...renderBlock('route-map lvs-standby permit 10', [
      tag,
      `match metric ${med}`,
      `set as-path prepend${` ${asn}`.repeat(prepends)}`,
    ]),
    ...renderBlock('route-map lvs-standby permit 20', [tag]),
  ];
}

/** A redistributed route has the origin `incomplete`, which keeps it out of a multipath route with BIRD's. */
function renderLeaseMap(family: Family, marked: readonly MarkedRoutes[]): string[] {
  const own = marked.filter(({ vips }) => listPrefixes(vips, family).length > 0);
  const renderEntry = (index: number, med: number, more: readonly string[]): string[] =>
    renderBlock(`route-map lvs-leases${family} permit ${10 * (index + 1)}`, [
      `match interface ${LEASE_INTERFACE}`,
      ...more,
      `set metric ${med}`,
      'set origin igp',
      `set tag ${LEASE_TAG}`,
    ]);
  return [
    ...own.flatMap(({ name, vips, rank, communities }, index) => [
      ...renderPrefixList(`lvs-${name}`, vips, family),
      ...renderEntry(index, rank.med, [
        `match ${IP[family]} address prefix-list lvs-${name}`,
        ...setCommunities(communities),
      ]),
    ]),
    ...renderEntry(own.length, RANKS.active.lease.med, []),
  ];
}

function setCommunities(communities: readonly string[]): string[] {
  const byKind = Map.groupBy(communities, (text) => (text.split(':').length === 2 ? 'community' : 'large-community'));
  return [...byKind].map(([kind, own]) => `set ${kind} ${own.join(' ')}`);
}

export function renderFrrRouter({ cluster, routerId, asn, families, vips, sessions }: RouterRouting): string {
  const neighbours = sessions.map(({ peer, source }) => ({ address: source.address, asn, source: peer.address, peer }));
  const hasVips = (family: Family): boolean => listPrefixes(vips, family).length > 0;
  const getAccepted = (family: Family): string => (hasVips(family) ? `lvs-${cluster}${family}` : 'lvs-none');
  return [
    `! FRR on a router: accepts the VIPs of cluster ${cluster} from its directors. FRR uses multipath by default.`,
    describeDaemons(neighbours),
    `! ${describeHashPolicy(families)}`,
    ...families
      .filter(hasVips)
      .flatMap((family) => [
        ...renderPrefixList(getAccepted(family), vips, family),
        ...renderBlock(`route-map ${getAccepted(family)} permit 10`, [
          `match ${IP[family]} address prefix-list ${getAccepted(family)}`,
        ]),
      ]),
    ...renderBlock('route-map lvs-none deny 10', []),
    ...renderBfd(neighbours),
    ...renderBgp(
      { asn: sessions[0]?.peer.asn ?? null, routerId, families, neighbours },
      () => [],
      ({ address }) => [getAccepted(getFamily(address)), 'lvs-none'],
    ),
  ].join('\n');
}

function describeDaemons(neighbours: readonly Neighbour[]): string {
  const daemons = neighbours.some(({ peer }) => peer.bfd !== null) ? 'bgpd=yes and bfdd=yes' : 'bgpd=yes';
  return `! Set ${daemons} in /etc/frr/daemons, and add the lines to /etc/frr/frr.conf.`;
}

function renderBlock(head: string, lines: readonly string[], end = 'exit'): string[] {
  return [head, ...lines.map((line) => ` ${line}`), end];
}

function renderPrefixList(name: string, vips: readonly Address[], family: Family): string[] {
  return listPrefixes(vips, family).map(
    (prefix, index) => `${IP[family]} prefix-list ${name} seq ${index + 1} permit ${prefix}`,
  );
}

function renderBfd(neighbours: readonly Neighbour[]): string[] {
  const profiles = [...new Map(neighbours.map(({ peer }) => [peer.name, peer.bfd]))].flatMap(([name, bfd]) =>
    bfd === null
      ? []
      : renderBlock(`profile lvs-${name}`, [
          `detect-multiplier ${bfd.multiplier}`,
          `transmit-interval ${bfd.intervalMs}`,
          `receive-interval ${bfd.intervalMs}`,
        ]),
  );
  return profiles.length === 0 ? [] : renderBlock('bfd', profiles);
}

interface Speaker {
  readonly asn: number | null;
  readonly routerId: string;
  readonly families: readonly Family[];
  readonly neighbours: readonly Neighbour[];
}

/** FRR exchanges no route over eBGP without a policy, and activates IPv4 on every session by default. */
function renderBgp(
  { asn, routerId, families, neighbours }: Speaker,
  listSources: (family: Family) => readonly string[],
  getPolicies: (neighbour: Neighbour) => readonly [inbound: string, outbound: string],
): string[] {
  const renderFamily = (family: Family): string[] => {
    const lines = neighbours.flatMap((neighbour) => {
      const [{ address }, [inbound, outbound]] = [neighbour, getPolicies(neighbour)];
      if (getFamily(address) !== family) return family === 4 ? [`no neighbor ${address} activate`] : [];
      return ['activate', `route-map ${inbound} in`, `route-map ${outbound} out`].map(
        (own) => `neighbor ${address} ${own}`,
      );
    });
    const all = [...(families.includes(family) ? listSources(family) : []), ...lines];
    return all.length === 0 ? [] : renderBlock(`address-family ipv${family} unicast`, all, 'exit-address-family');
  };
  return renderBlock(`router bgp ${asn ?? 'ASN'}`, [
    // FRR's own choice is the highest address, which can be a VIP that every director has.
    '! If you have a router ID already, leave out the next line: a change resets all sessions.',
    `bgp router-id ${routerId}`,
    ...neighbours.flatMap(renderNeighbour),
    ...renderFamily(4),
    ...renderFamily(6),
  ]);
}

function renderNeighbour({ address, asn, source, peer }: Neighbour): string[] {
  const { name, holdTimeMs, bfd, password, ttlSecurity } = peer;
  return [
    `remote-as ${asn}`,
    `update-source ${source}`,
    `timers ${Math.floor(holdTimeMs / 3000)} ${holdTimeMs / 1000}`,
    'timers connect 5',
    'graceful-restart-disable',
    ...(bfd === null ? [] : ['bfd', `bfd profile lvs-${name}`]),
    ...(password === null ? [] : [`password ${password.value}`]),
    ...(ttlSecurity ? ['ttl-security hops 1'] : []),
  ].map((line) => `neighbor ${address} ${line}`);
}
