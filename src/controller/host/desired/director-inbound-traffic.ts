/** Lists the traffic that a director's firewall must accept, both incoming and forwarded. */

import { getFamily } from '../../../model/address.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import { getMetricsEndpoint } from '../../../model/config/metrics-endpoint.ts';
import { listPeerSyncEndpoints, PEER_SYNC_PORT } from '../../../model/config/peer-sync-settings.ts';
import type { InboundTraffic } from './desired-host.ts';
import { listInPathReplyTraffic } from './vip-health-check-settings.ts';
import { findVirtualInterfaceForVip, type InstanceMembership, listVirtualInterfaces } from './virtual-mac.ts';

/** ICMPv6 types for neighbour discovery (RFC 4861 section 4). An IPv6 VIP is unreachable without them. */
const NEIGHBOUR_SOLICITATION = 135;
const NEIGHBOUR_ADVERTISEMENT = 136;

/**
 * Lists the traffic that a director's firewall must accept: client requests, traffic between directors, and replies
 * from realservers.
 */
export function listDirectorInboundTraffic(
  config: Config,
  memberships: readonly InstanceMembership[],
  director: DirectorConfig,
): InboundTraffic[] {
  const services = config.services.flatMap((service) =>
    service.listen.flatMap(({ protocol, address, port }): InboundTraffic[] => {
      const purpose = `service ${service.name}`;
      const virtualInterface = findVirtualInterfaceForVip(memberships, address);
      const interfaceMatch = virtualInterface === null ? {} : { interface: virtualInterface };
      return [
        {
          family: getFamily(address),
          protocol,
          port: port === 0 ? null : port,
          ...interfaceMatch,
          halfSeen: true,
          purpose,
        },
      ];
    }),
  );
  const sync = config.sync.enabled && config.services.length > 0 && config.directors.length > 1;
  const families = [...new Set(memberships.map(({ instance }) => instance.family))];
  const holdsIpv6 = families.includes(6) || director.vips.some(({ address }) => getFamily(address) === 6);
  const neighbours = holdsIpv6 ? [NEIGHBOUR_SOLICITATION, NEIGHBOUR_ADVERTISEMENT] : [];
  const points = listPeerSyncEndpoints(config);
  const exchangeFamilies = points.length > 1 ? [...new Set(points.map(({ address }) => getFamily(address)))] : [];
  return [
    ...families.map((family): InboundTraffic => ({ family, protocol: 'vrrp', port: null, purpose: 'VRRP' })),
    ...neighbours.map(
      (port): InboundTraffic => ({ family: 6, protocol: 'icmpv6', port, purpose: 'IPv6 neighbour discovery' }),
    ),
    ...services,
    ...listNatReplyTraffic(config, memberships, director),
    ...listMetricsTraffic(config, director),
    ...(sync
      ? [
          {
            family: getFamily(config.sync.group),
            protocol: 'udp',
            port: config.sync.port,
            purpose: 'connection sync',
          } satisfies InboundTraffic,
        ]
      : []),
    ...listInPathReplyTraffic(config),
    ...exchangeFamilies.map(
      (family): InboundTraffic => ({
        family,
        protocol: 'udp',
        port: PEER_SYNC_PORT,
        purpose: 'peer state sync',
      }),
    ),
  ];
}

function listMetricsTraffic(config: Config, { name }: DirectorConfig): InboundTraffic[] {
  const endpoint = getMetricsEndpoint(config, name);
  if (endpoint === null) return [];
  return [{ family: getFamily(endpoint.address), protocol: 'tcp', port: endpoint.port, purpose: 'metrics' }];
}

/**
 * Lists the NAT replies that the director forwards from realservers. The firewall must accept them explicitly, because
 * they pass the firewall before IPVS handles them (NF_INET_FORWARD, priorities 99 and 100), and connection tracking has
 * not seen the matching requests.
 */
function listNatReplyTraffic(
  { services }: Config,
  memberships: readonly InstanceMembership[],
  { dips }: DirectorConfig,
): InboundTraffic[] {
  const interfaces = [...new Set([...dips.map((dip) => dip.interface), ...listVirtualInterfaces(memberships)])];
  const replies = services.flatMap(({ name, mode, listen, realservers, sorry }) => {
    const translated = [
      ...(mode === 'nat' ? realservers : []),
      ...(sorry?.kind === 'host' && sorry.mode === 'nat' ? [sorry] : []),
    ];
    return translated.flatMap(({ address: from, port }) =>
      listen.map(
        ({ protocol, port: listenPort }): InboundTraffic => ({
          family: getFamily(from),
          protocol,
          port: (port ?? listenPort) || null,
          forwarded: { from, interfaces },
          halfSeen: true,
          purpose: `replies of service ${name}`,
        }),
      ),
    );
  });
  return [...new Map(replies.map((reply) => [JSON.stringify(reply), reply])).values()];
}
