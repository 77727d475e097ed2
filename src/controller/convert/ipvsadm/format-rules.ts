/**
 * Exports the IPVS table in the format of `ipvsadm -R` and `ipvsadm -Sn`, assuming that all realservers are healthy.
 * With `one_writer`, only the first one has a weight.
 */

import { formatEndpoint } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { getServiceFamily } from '../../../model/config/listeners.ts';
import { omitUnusedDestinations } from '../../../model/config/per-director.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { LIMITS } from './parse-rules.ts';

const PROTOCOLS = { tcp: '-t', udp: '-u', sctp: '--sctp-service' } as const;
const METHODS = { dr: '-g', nat: '-m', tun: '-i' } as const;

export function formatIpvsadmRules({ services }: Pick<Config, 'services'>): string {
  return services
    .map(omitUnusedDestinations)
    .flatMap((service) => listKernelServices(service).flatMap((kernel) => formatServiceRules(service, kernel)))
    .join('');
}

interface KernelService {
  /** The arguments that identify the service, such as `-t 10.0.0.1:80`. */
  readonly words: string;
  readonly port: number;
}

/**
 * Returns the IPVS services for a topology service: one for each VIP and port, or a single one if it uses a firewall
 * mark.
 */
function listKernelServices(service: ServiceConfig): KernelService[] {
  const { listen, mark } = service;
  const isV6 = getServiceFamily(service) === 6;
  if (mark !== null) return [{ words: `-f ${mark}${isV6 ? ' -6' : ''}`, port: 0 }];
  return listen.map(({ address, port, protocol }) => ({
    words: `${PROTOCOLS[protocol]} ${formatEndpoint(address, port)}`,
    port,
  }));
}

function formatServiceRules(service: ServiceConfig, { words, port }: KernelService): string[] {
  const writer = service.realservers.find(({ weight }) => weight > 0);
  const realservers = service.realservers.map((own) =>
    service.oneWriter && own !== writer ? { ...own, weight: 0 } : own,
  );
  return [
    `${['-A', words, '-s', service.scheduler, ...buildPersistenceArgs(service), ...buildFlagArgs(service)].join(' ')}\n`,
    ...realservers.map((realserver) => `-a ${words} ${formatDestinationArgs(realserver, service, port)}\n`),
  ];
}

function buildPersistenceArgs(service: ServiceConfig): string[] {
  if (service.persistence === null) return [];
  const { timeoutMs, netmask } = service.persistence;
  const isV6 = getServiceFamily(service) === 6;
  const mask = isV6 ? String(netmask) : formatNetmask(netmask);
  const isHostMask = netmask === (isV6 ? 128 : 32);
  return ['-p', String(Math.round(timeoutMs / 1000)), ...(isHostMask ? [] : ['-M', mask])];
}

function buildFlagArgs({ scheduler, schedulerPort, schedulerFallback, onePacket }: ServiceConfig): string[] {
  const flags = [
    ...(schedulerFallback ? [`${scheduler}-fallback`] : []),
    ...(schedulerPort ? [`${scheduler}-port`] : []),
  ];
  return [...(onePacket ? ['-o'] : []), ...(flags.length === 0 ? [] : ['-b', flags.join(',')])];
}

function formatDestinationArgs(
  config: DestinationConfig,
  { mode, tunnel, mark }: ServiceConfig,
  listenerPort: number,
): string {
  const port = config.port ?? (mark === null ? listenerPort : 0);
  const gue = tunnel.type === 'gue' ? ['--tun-port', String(tunnel.port)] : [];
  const encapsulated =
    mode === 'tun' && tunnel.type !== 'ipip'
      ? ['--tun-type', tunnel.type, ...gue, tunnel.checksum ? '--tun-csum' : '--tun-nocsum']
      : [];
  return [
    '-r',
    formatEndpoint(config.address, port),
    METHODS[mode],
    ...encapsulated,
    '-w',
    String(config.weight),
    ...LIMITS.flatMap(([name, option]) => (config[name] === 0 ? [] : [option, String(config[name])])),
  ].join(' ');
}

/** Formats a prefix length as an IPv4 netmask: 24 → 255.255.255.0. */
export function formatNetmask(bits: number): string {
  return [0, 8, 16, 24].map((before) => 256 - 2 ** (8 - Math.min(8, Math.max(0, bits - before)))).join('.');
}
