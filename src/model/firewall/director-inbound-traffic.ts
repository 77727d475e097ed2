/** Lists the traffic that a director's firewall must accept, both incoming and forwarded. */

import { type Family, getFamily } from '../address.ts';
import { type BgpSession, listAnnouncedVips, listBgpSessions } from '../config/bgp.ts';
import type { Config, DirectorConfig } from '../config/config.ts';
import {
  findSyncLink,
  getSyncInterface,
  hasSyncTunnel,
  isSyncActive,
  listSyncLinkPorts,
  SYNC_TUNNEL,
} from '../config/connection-sync.ts';
import { listTranslatedAddresses } from '../config/connection-tracking.ts';
import { type InstanceMembership, listMemberships } from '../config/director-interfaces.ts';
import { getMetricsEndpoint } from '../config/metrics-endpoint.ts';
import { listPeerSyncEndpoints, PEER_SYNC_PORT } from '../config/peer-sync-settings.ts';
import { listInPathProbes, PROBE_PORTS } from '../config/via-vip-probes.ts';
import { listClientTraffic, listForwardedTraffic } from './director-service-traffic.ts';
import { listIcmpErrorTraffic } from './icmp-error-traffic.ts';
import type { InboundTraffic } from './inbound-traffic.ts';

/** ICMPv6 types for neighbour discovery (RFC 4861 section 4). An IPv6 VIP is unreachable without them. */
const NEIGHBOUR_SOLICITATION = 135;
const NEIGHBOUR_ADVERTISEMENT = 136;

/** RFC 4271 section 8.2.1, and RFC 5881 section 4. */
const [BGP_PORT, BFD_PORT] = [179, 3784];

/** Stands for a director's link-local source address, which the topology does not contain. */
const LINK_LOCAL_NETWORK = 'fe80::/10';

/**
 * Lists the traffic that a director's firewall must accept: client requests, traffic between directors, and replies
 * from realservers.
 */
export function listDirectorInboundTraffic(config: Config, director: DirectorConfig): InboundTraffic[] {
  const memberships = listMemberships(config, director.name);
  const holdsIpv6 =
    memberships.some(({ instance }) => instance.family === 6) ||
    director.vips.some(({ address }) => getFamily(address) === 6) ||
    [...(config.externalVips ?? []), ...listAnnouncedVips(config)].some((address) => getFamily(address) === 6);
  const neighbours = holdsIpv6 ? [NEIGHBOUR_SOLICITATION, NEIGHBOUR_ADVERTISEMENT] : [];
  const requests = listClientTraffic(config, memberships, director);
  return [
    ...memberships.flatMap((membership) => listVrrpTraffic(membership, director)),
    ...listBgpSessions(config, director.name).flatMap(listSessionTraffic),
    ...neighbours.map(
      (port): InboundTraffic => ({ family: 6, protocol: 'icmpv6', port, purpose: 'IPv6 neighbour discovery' }),
    ),
    ...requests,
    ...listForwardedTraffic(config, memberships, director),
    ...listMetricsTraffic(config, director),
    ...listConnectionSyncTraffic(config, director),
    ...listSyncLinkTraffic(config, director),
    ...listInPathReplyTraffic(config),
    ...listPeerSyncTraffic(config, director),
    ...listResyncTraffic(config, director),
    ...listIcmpErrorTraffic(requests, listTranslatedAddresses(config)),
  ];
}

function listVrrpTraffic({ instance, speaker }: InstanceMembership, { name }: DirectorConfig): InboundTraffic[] {
  const { family, speakers, foreignPeers, transport, multicastGroup, virtualMac, authentication } = instance;
  const destination =
    transport === 'multicast' ? multicastGroup : speakers.find(({ director }) => director === name)?.source;
  const sources = speakers.flatMap(({ director, source }) => (director === name ? [] : (source ?? LINK_LOCAL_NETWORK)));
  return [...new Set([...sources, ...foreignPeers])].map((source) => ({
    family,
    protocol: authentication?.type === 'ah' ? 'ah' : 'vrrp',
    port: null,
    source,
    ...(destination ? { destination } : {}),
    ...(virtualMac.enabled ? { usualInterface: speaker.interface } : { interface: speaker.interface }),
    purpose: 'VRRP',
  }));
}

function listSessionTraffic({ peer, source }: BgpSession): InboundTraffic[] {
  const ends = { family: getFamily(peer.address), source: peer.address, destination: source.address };
  const traffic = { ...ends, interface: source.interface };
  return [
    { ...traffic, protocol: 'tcp', port: BGP_PORT, purpose: 'BGP' },
    ...(peer.bfd === null ? [] : [{ ...traffic, protocol: 'udp', port: BFD_PORT, purpose: 'BFD' } as const]),
  ];
}

function listConnectionSyncTraffic(
  config: Config,
  { name }: DirectorConfig,
  senders = config.directors.filter((peer) => peer.name !== name),
): InboundTraffic[] {
  const { enabled, group, port } = config.sync;
  const device = getSyncInterface(config, name);
  if (!enabled || config.services.length === 0 || device === undefined) return [];
  const family = getFamily(group);
  const traffic = {
    family,
    protocol: 'udp',
    port,
    destination: group,
    interface: device,
    purpose: 'connection sync',
  } as const;
  if (config.sync.unmanagedPeers) return [traffic];
  if (hasSyncTunnel(config)) return [{ ...traffic, interface: SYNC_TUNNEL.device, source: SYNC_TUNNEL.address }];
  return senders.flatMap((peer): InboundTraffic[] => {
    if (group.startsWith('ff02:')) return [{ ...traffic, source: LINK_LOCAL_NETWORK }];
    const peerDevice = getSyncInterface(config, peer.name);
    const dips = peer.dips.filter((dip) => dip.interface === peerDevice && getFamily(dip.address) === family);
    // The topology need not name the addresses of a separate sync interface.
    return dips.length === 0 ? [traffic] : dips.map(({ address }) => ({ ...traffic, source: address }));
  });
}

function listSyncLinkTraffic(config: Config, { name }: DirectorConfig): InboundTraffic[] {
  const link = findSyncLink(config, name);
  return listSyncLinkPorts(config).flatMap(
    (port) =>
      link?.peers.map(
        (source): InboundTraffic => ({
          family: getFamily(source),
          protocol: 'udp',
          port,
          source,
          destination: link.address,
          usualAddress: link.address,
          purpose: port === SYNC_TUNNEL.port ? 'connection sync tunnel' : 'conntrackd',
        }),
      ) ?? [],
  );
}

function listPeerSyncTraffic(config: Config, { name }: DirectorConfig): InboundTraffic[] {
  const endpoints = listPeerSyncEndpoints(config);
  const own = endpoints.find(({ director }) => director === name)?.address;
  return endpoints
    .filter(({ director }) => director !== name)
    .map(({ address }) => ({
      family: getFamily(address),
      protocol: 'udp',
      port: PEER_SYNC_PORT,
      source: address,
      ...(own === undefined ? {} : { destination: own, usualAddress: own }),
      purpose: 'peer sync',
    }));
}

/** A director fetches a peer's connection table over TCP, and sends the entries to its own sync daemon. */
function listResyncTraffic(config: Config, director: DirectorConfig): InboundTraffic[] {
  if (!isSyncActive(config) || config.directors.length < 2 || config.services.length === 0) return [];
  const allowed = listConnectionSyncTraffic(config, director).map(({ source }) => source);
  return [
    ...listPeerSyncTraffic(config, director).map((traffic) => ({ ...traffic, protocol: 'tcp' as const })),
    ...listConnectionSyncTraffic(config, director, [director]).filter(({ source }) => !allowed.includes(source)),
  ].map((traffic) => ({ ...traffic, purpose: 'connection resync', isResync: true }));
}

function listMetricsTraffic(config: Config, { name }: DirectorConfig): InboundTraffic[] {
  const endpoint = getMetricsEndpoint(config, name);
  if (endpoint === null) return [];
  const { address, port } = endpoint;
  return [
    {
      family: getFamily(address),
      protocol: 'tcp',
      port,
      destination: address,
      usualAddress: address,
      purpose: 'metrics',
    },
  ];
}

/**
 * Lists the replies to health checks with `via: vip`, which the director's firewall must accept. The requests go
 * through IPVS and bypass connection tracking, so the firewall sees the replies as INVALID.
 */
export function listInPathReplyTraffic({ services }: Config): InboundTraffic[] {
  const protocols = listInPathProbes(services).map(({ path: { family }, endpoint: { protocol } }) => ({
    family,
    protocol,
  }));
  const distinct = new Map(protocols.map((entry) => [`${entry.family} ${entry.protocol}`, entry]));
  return [...distinct.values()].map(({ family, protocol }) => describeProbeReplies(family, protocol));
}

export function describeProbeReplies(family: Family, protocol: InboundTraffic['protocol']): InboundTraffic {
  const { first: port, last: lastPort } = PROBE_PORTS;
  return {
    family,
    protocol,
    port,
    lastPort,
    halfSeen: true,
    isReply: true,
    purpose: 'replies to checks with via: vip',
  };
}
