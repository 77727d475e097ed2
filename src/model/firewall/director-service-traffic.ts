/** Lists the traffic of clients and realservers that a director's firewall must accept. */

import { type Address, getFamily } from '../address.ts';
import { listBgpSessions } from '../config/bgp.ts';
import type { Config, DirectorConfig } from '../config/config.ts';
import { keepsConntrackEntries, listUntrackedListeners } from '../config/connection-tracking.ts';
import {
  findVipInterface,
  findVirtualInterfaceForVip,
  type InstanceMembership,
  listVirtualInterfaces,
} from '../config/director-interfaces.ts';
import { listFtpPorts } from '../config/ftp-helper.ts';
import type { Listener } from '../config/listen-address-schema.ts';
import { acceptsPort } from '../config/listeners.ts';
import { listMasqueradedSources } from '../config/masquerading.ts';
import type { ServiceConfig } from '../config/virtual-service.ts';
import { type InboundTraffic, toTrafficPorts } from './inbound-traffic.ts';

export function listClientTraffic(
  config: Config,
  memberships: readonly InstanceMembership[],
  director: DirectorConfig,
): InboundTraffic[] {
  const tracksAll = keepsConntrackEntries(config);
  const untracked = new Set(listUntrackedListeners(config));
  const sessions = listBgpSessions(config, director.name);
  const findRouterInterface = (vip: Address): string | undefined =>
    sessions.find(({ peer }) => getFamily(peer.address) === getFamily(vip))?.source.interface;
  return config.services.flatMap((service) =>
    service.listen.map((listener): InboundTraffic => {
      const { protocol, address } = listener;
      const virtualInterface = findVirtualInterfaceForVip(memberships, address);
      const usualInterface =
        findVipInterface(address, config, director) ?? (service.announced && findRouterInterface(address));
      const isTracked = service.mode === 'nat' && (tracksAll || usesFtpHelper(service, listener));
      return {
        family: getFamily(address),
        protocol,
        ...toTrafficPorts(listener),
        destination: address,
        ...(virtualInterface === null ? {} : { interface: virtualInterface }),
        ...(usualInterface === undefined || usualInterface === 'lo' ? {} : { usualInterface }),
        ...(isTracked ? {} : { halfSeen: true }),
        ...(untracked.has(listener) && { untracked: true }),
        service: service.name,
        purpose: `service ${service.name}`,
      };
    }),
  );
}

/** The FTP helper keeps the conntrack entries of its connections, and fails if they are exempt from tracking. */
function usesFtpHelper(service: ServiceConfig, listener: Listener): boolean {
  return listener.protocol === 'tcp' && listFtpPorts(service).some((port) => acceptsPort(listener, port));
}

/** Lists the packets that the director forwards from realservers: NAT replies and masqueraded connections. */
export function listForwardedTraffic(
  config: Config,
  memberships: readonly InstanceMembership[],
  { dips }: DirectorConfig,
): InboundTraffic[] {
  const interfaces = [...new Set([...dips.map((dip) => dip.interface), ...listVirtualInterfaces(memberships)])];
  const tracksAll = keepsConntrackEntries(config);
  const replies = config.services.flatMap((service) => listNatReplies(service, interfaces, tracksAll));
  const outbound = listMasqueradedSources(config).flatMap(({ name, from, family }) =>
    (['tcp', 'udp'] as const).map(
      (protocol): InboundTraffic => ({
        family,
        protocol,
        port: null,
        forwarded: { from, interfaces },
        purpose: `outbound connections of ${name}`,
      }),
    ),
  );
  return [...new Map([...replies, ...outbound].map((traffic) => [JSON.stringify(traffic), traffic])).values()];
}

/**
 * NAT replies pass the firewall before IPVS handles them (NF_INET_FORWARD, priorities 99 and 100). Unless IPVS keeps
 * the conntrack entry, connection tracking has not seen the matching requests, and a rule must name the replies.
 */
function listNatReplies(service: ServiceConfig, interfaces: readonly string[], tracksAll: boolean): InboundTraffic[] {
  const { name, mode, listen, realservers, sorry } = service;
  const servers: readonly { readonly address: Address; readonly port: number | null }[] = [
    ...(mode === 'nat' ? realservers : []),
    ...(sorry?.kind === 'host' && sorry.mode === 'nat' ? [sorry] : []),
  ];
  return servers.flatMap(({ address: from, port }) =>
    listen.map(
      (listener): InboundTraffic => ({
        family: getFamily(from),
        protocol: listener.protocol,
        ...toTrafficPorts(port ? { port } : listener),
        forwarded: { from, interfaces },
        ...(tracksAll || usesFtpHelper(service, listener) ? {} : { halfSeen: true }),
        isReply: true,
        service: name,
        purpose: `replies of service ${name}`,
      }),
    ),
  );
}
