/**
 * Director settings required by in-path probes (`via: vip`). With DR and TUN, the realserver replies from the VIP. That
 * is a local address on the MASTER, so the kernel drops the reply as spoofed (net/ipv4/fib_frontend.c,
 * fib_validate_source) unless the interface has `accept_local`. If the VIP is on another interface, strict reverse-path
 * filtering drops the reply on every director, so `rp_filter` is set to 2 (loose). IPv6 has neither check.
 */

import { type Address, commonPrefixLength, type Family, getFamily } from '../../../model/address.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import {
  type InPathProbe,
  listInPathProbes,
  PROBE_PORTS,
  selectProbeSource,
} from '../../../model/config/in-path-probes.ts';
import type { InboundTraffic } from './desired-host.ts';

export function buildInPathSysctls(config: Config, director: DirectorConfig): Record<string, string> {
  const directReplyProbes = listInPathProbes(config.services).filter(
    ({ path }) => path.mode !== 'nat' && path.family === 4,
  );
  return Object.fromEntries(directReplyProbes.flatMap((inPath) => buildProbeSysctls(inPath, config, director)));
}

/** Probe requests bypass connection tracking because IPVS handles them, so the replies are classified as INVALID. */
export function listInPathReplyTraffic({ services }: Config): InboundTraffic[] {
  const protocols = listInPathProbes(services).map(({ path: { family }, endpoint: { protocol } }) => ({
    family,
    protocol,
  }));
  const { first: port, last: lastPort } = PROBE_PORTS;
  const distinct = new Map(protocols.map((entry) => [`${entry.family} ${entry.protocol}`, entry]));
  return [...distinct.values()].map((entry) => ({
    ...entry,
    port,
    lastPort,
    halfSeen: true as const,
    purpose: 'replies to checks with via: vip',
  }));
}

function buildProbeSysctls(
  { path, endpoint }: InPathProbe,
  config: Config,
  director: DirectorConfig,
): [string, string][] {
  const sourceInterface = selectProbeSource(director, path)?.interface;
  if (sourceInterface === undefined) return [];
  const key = `net.ipv4.conf.${sourceInterface.replaceAll('.', '/')}`;
  const isVipOnOtherInterface = findVipInterface(endpoint.address, config, director) !== sourceInterface;
  return [
    [`${key}.accept_local`, '1'],
    ...(isVipOnOtherInterface ? [[`${key}.rp_filter`, '2'] as [string, string]] : []),
  ];
}

/**
 * Returns the interface of a VIP according to the topology, or undefined for a virtual MAC, which has its own
 * interface.
 */
function findVipInterface(vip: Address, { instances }: Config, director: DirectorConfig): string | undefined {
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
