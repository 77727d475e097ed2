/**
 * Director settings for health checks that are sent through the VIP (`via: vip`), called in-path probes. With DR and
 * TUN, the realserver replies from the VIP. On the MASTER the VIP is a local address, so the kernel drops the reply as
 * spoofed unless the interface has `accept_local` (net/ipv4/fib_frontend.c, fib_validate_source).
 *
 * The reply may also arrive on another interface than the one that leads to the VIP. Strict reverse-path filtering
 * would then drop it, even on a BACKUP, so `rp_filter` is set to 2 (loose). The same is true on a director that is also
 * a realserver, where the route to the VIP leads to lo or to a tunnel device. IPv6 needs neither setting.
 */

import { type Address, commonPrefixLength, type Family, getFamily } from '../../../model/address.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import { listPeerForwardedServices } from '../../../model/config/local-realservers.ts';
import {
  type InPathProbe,
  listInPathProbes,
  PROBE_PORTS,
  selectProbeSource,
} from '../../../model/config/via-vip-probes.ts';
import type { InboundTraffic } from './desired-host.ts';

export function buildInPathSysctls(config: Config, director: DirectorConfig): Record<string, string> {
  const directReplyProbes = listInPathProbes(config.services).filter(
    ({ path }) => path.mode !== 'nat' && path.family === 4,
  );
  return Object.fromEntries(directReplyProbes.flatMap((inPath) => buildProbeSysctls(inPath, config, director)));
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

function buildProbeSysctls(
  { path, endpoint }: InPathProbe,
  config: Config,
  director: DirectorConfig,
): [string, string][] {
  const sourceInterface = selectProbeSource(director, path)?.interface;
  if (sourceInterface === undefined) return [];
  const key = `net.ipv4.conf.${sourceInterface.replaceAll('.', '/')}`;
  const isRealserverVip = listPeerForwardedServices(config, director.name).some(({ listen }) =>
    listen.some(({ address }) => address === endpoint.address),
  );
  const isVipOnOtherInterface =
    isRealserverVip || findVipInterface(endpoint.address, config, director) !== sourceInterface;
  return [
    [`${key}.accept_local`, '1'],
    ...(isVipOnOtherInterface ? [[`${key}.rp_filter`, '2'] as [string, string]] : []),
  ];
}

/**
 * Returns the interface of a VIP according to the topology. Returns undefined if the VIP's instance uses a virtual MAC,
 * because the VIP is then on a separate interface. The interface of an external or announced VIP is unknown too.
 */
export function findVipInterface(
  vip: Address,
  { instances, externalVips, bgp }: Config,
  director: DirectorConfig,
): string | undefined {
  if (externalVips?.includes(vip) || bgp?.announcements.some(({ vips }) => vips.includes(vip))) return undefined;
  const instance = instances.find((config) =>
    [...config.vips, ...config.extraVips].some(({ address }) => address === vip),
  );
  if (instance?.virtualMac.enabled === true) return undefined;
  const held = [...(instance === undefined ? director.vips : [...instance.vips, ...instance.extraVips])];
  const named = held.find(({ address }) => address === vip)?.interface;
  const family: Family = getFamily(vip);
  const dips = director.dips.filter(({ address }) => getFamily(address) === family);
  const sharedPrefixLength = (address: Address): number => commonPrefixLength(address, vip);
  return named ?? dips.toSorted((a, b) => sharedPrefixLength(b.address) - sharedPrefixLength(a.address))[0]?.interface;
}
