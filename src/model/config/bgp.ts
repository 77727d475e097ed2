/** Facts about announced VIPs and BGP sessions that the controller and the agent share. */
import { type Address, addressToBytes, type Family, getFamily, getHostPrefix } from '../address.ts';
import type { Config, DirectorConfig } from './config.ts';
import type { AnnouncementConfig, BgpPeerConfig } from './schema/bgp.ts';

/** The dummy interface of the leases: addresses with a lifetime, which the routing daemon exports. */
export const LEASE_INTERFACE = 'lvs0';
/** The dummy interface of the permanent addresses, which BIRD exports with a worse rank. */
export const LAST_RESORT_INTERFACE = 'lvs1';
/** The alias by which the agent and `lvsctl destroy` know that the two interfaces are theirs. */
export const INTERFACE_ALIAS = 'lvs-agent announcements';
/** Marks the local routes that accept packets for announced VIPs. The routes of VRRP instances have the number 76. */
export const ACCEPT_ROUTE_PROTOCOL = 77;
/** The protocol of the managed BIRD that reads {@link LEASE_INTERFACE}. */
export const BIRD_LEASE_PROTOCOL = 'lvs_lease';

/** BIRD 2.0 has no escapes in a string, and TCP MD5 allows 80 bytes (RFC 2385). */
export const BGP_PASSWORD = {
  pattern: /^[ !#-[\]-~]{1,80}$/,
  format: '1 to 80 printable ASCII characters, without double quotes and backslashes',
} as const;

export interface RouteRank {
  readonly med: number;
  /** How many more times the directors' AS is put into the AS path. */
  readonly prepends: number;
}

/**
 * A router prefers the shortest AS path, and then the lowest MED. A MED does not pass to a further AS (RFC 4271, 5.1.4).
 * A step of 5 outweighs the way from another rack, through a leaf, spine and super-spine with an AS each.
 */
export const RANKS = {
  active: { lease: { med: 100, prepends: 0 }, lastResort: { med: 300, prepends: 10 } },
  standby: { lease: { med: 200, prepends: 5 }, lastResort: { med: 400, prepends: 15 } },
} as const satisfies Record<string, Record<string, RouteRank>>;

/** A router in the directors' own AS would reject a path with that AS as a loop. */
export function isInternal(peer: BgpPeerConfig, asn: number | null): boolean {
  return peer.asn === asn;
}

/**
 * The source ports of BFD must be at least 49152 (RFC 5881, section 4), and BIRD takes any ephemeral port. The range
 * ends below the ports of the health checks.
 */
export const BFD_PORT_RANGE = { key: 'net.ipv4.ip_local_port_range', first: 49_152, last: 60_999 } as const;

/** A router ID has the form of an IPv4 address. Without one, the end of an IPv6 address differs between directors. */
export function chooseRouterId(own: readonly { readonly address: Address }[]): string {
  const [first] = own.map(({ address }) => address).toSorted((a, b) => getFamily(a) - getFamily(b));
  return first === undefined ? '' : addressToBytes(first).slice(-4).join('.');
}

export function listPrefixes(vips: readonly Address[], family: Family): string[] {
  return vips.filter((vip) => getFamily(vip) === family).map((vip) => `${vip}/${getHostPrefix(vip)}`);
}

export function toBirdProtocol(peer: string): string {
  return `bgp_${peer}`;
}

export function listAnnouncedVips({ bgp }: Pick<Config, 'bgp'>): Address[] {
  return bgp?.announcements.flatMap(({ vips }) => vips) ?? [];
}

export function listAnnouncementsOf({ bgp }: Pick<Config, 'bgp'>, director: string): AnnouncementConfig[] {
  return bgp?.announcements.filter(({ directors }) => directors.includes(director)) ?? [];
}

export function findSessionSource(
  { dips }: DirectorConfig,
  peer: BgpPeerConfig,
): DirectorConfig['dips'][number] | undefined {
  return dips.find(
    (dip) => getFamily(dip.address) === getFamily(peer.address) && (peer.interface ?? dip.interface) === dip.interface,
  );
}

export interface BgpSession {
  readonly peer: BgpPeerConfig;
  readonly source: DirectorConfig['dips'][number];
}

/** A session carries only the VIPs of its own address family. */
export function listBgpSessions({ bgp, directors }: Pick<Config, 'bgp' | 'directors'>, name: string): BgpSession[] {
  const director = directors.find((candidate) => candidate.name === name);
  return (bgp?.peers ?? []).flatMap((peer) => {
    const source = director && peer.directors.includes(name) ? findSessionSource(director, peer) : undefined;
    return source === undefined ? [] : [{ peer, source }];
  });
}

/** Returns the names of the services that listen on the VIPs of each announcement. */
export function mapAnnouncedServices({ bgp, services }: Pick<Config, 'bgp' | 'services'>): Map<string, Set<string>> {
  const announcements = bgp?.announcements ?? [];
  const byName = new Map(announcements.map(({ name }) => [name, new Set<string>()]));
  const byVip = new Map(announcements.flatMap(({ name, vips }) => vips.map((vip) => [vip, byName.get(name)] as const)));
  for (const { name, listen } of services) for (const { address } of listen) byVip.get(address)?.add(name);
  return byName;
}
