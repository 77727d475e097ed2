/**
 * What in-path probes (`via: vip`) need of a director. With DR and TUN the realserver answers in the name of the VIP; on the MASTER
 * that is an address of its own, and such a packet is dropped as forged (net/ipv4/fib_frontend.c, fib_validate_source) unless the
 * interface has `accept_local`. Where the VIP is on another interface, a strict reverse-path filter would drop it on every
 * director: `rp_filter` 2 asks for some way back only. IPv6 has neither.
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

/** Connection tracking has not seen the questions, which IPVS takes out of its hands: it calls the answers INVALID. */
export function listInPathReplyTraffic({ services }: Config): InboundTraffic[] {
  const protocols = listInPathProbes(services).map(({ path: { family }, endpoint: { protocol } }) => ({
    family,
    protocol,
  }));
  const { first: port, last: lastPort } = PROBE_PORTS;
  return [...new Map(protocols.map((item) => [`${item.family} ${item.protocol}`, item])).values()].map((item) => ({
    ...item,
    port,
    lastPort,
    halfSeen: true as const,
    purpose: 'answers to checks via: vip',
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

/** Of a VIP, as far as the topology tells; a virtual MAC has one of its own. */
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
