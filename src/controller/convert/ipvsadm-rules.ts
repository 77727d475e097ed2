/** The table that a topology asks for, as `ipvsadm -R` reads it and `ipvsadm -Sn` writes it: every realserver alive. Pure. */

import { type Address, familyOf, hostPrefix } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import type { DestinationConfig, ServiceConfig } from '../../model/config/virtual-service.ts';

const PROTOCOLS = { tcp: '-t', udp: '-u', sctp: '--sctp-service' } as const;
const METHODS = { dr: '-g', nat: '-m', tun: '-i' } as const;

export function ipvsadmText({ services }: Pick<Config, 'services'>): string {
  return services.flatMap((service) => listenersOf(service).flatMap((one) => linesOf(service, one))).join('');
}

interface Kernel {
  /** `-t 10.0.0.1:80` */
  readonly words: string;
  readonly port: number;
}

/** One service of the kernel each. */
function listenersOf({ listen, mark }: ServiceConfig): Kernel[] {
  const isV6 = listen.some(({ address }) => familyOf(address) === 6);
  if (mark !== null) return [{ words: `-f ${mark}${isV6 ? ' -6' : ''}`, port: 0 }];
  return listen.map(({ address, port, protocol }) => ({
    words: `${PROTOCOLS[protocol]} ${endpoint(address, port)}`,
    port,
  }));
}

function linesOf(service: ServiceConfig, { words, port }: Kernel): string[] {
  const { realservers } = service;
  return [
    `${['-A', words, '-s', service.scheduler, ...persistenceWords(service), ...flagWords(service)].join(' ')}\n`,
    ...realservers.map((one) => `-a ${words} ${destinationWords(one, service, port)}\n`),
  ];
}

function persistenceWords({ persistence, listen: [first] }: ServiceConfig): string[] {
  if (persistence === null) return [];
  const { timeoutMs, netmask } = persistence;
  const isV6 = first !== undefined && familyOf(first.address) === 6;
  const mask = isV6 ? String(netmask) : dotted(netmask);
  const isWhole = first === undefined || netmask === hostPrefix(first.address);
  return ['-p', String(Math.round(timeoutMs / 1000)), ...(isWhole ? [] : ['-M', mask])];
}

function flagWords({ scheduler, schedulerPort, schedulerFallback, onePacket }: ServiceConfig): string[] {
  const flags = [
    ...(schedulerFallback ? [`${scheduler}-fallback`] : []),
    ...(schedulerPort ? [`${scheduler}-port`] : []),
  ];
  return [...(onePacket ? ['-o'] : []), ...(flags.length === 0 ? [] : ['-b', flags.join(',')])];
}

function destinationWords(one: DestinationConfig, { mode, tunnel, mark }: ServiceConfig, listened: number): string {
  const port = one.port ?? (mark === null ? listened : 0);
  const gue = tunnel.type === 'gue' ? ['--tun-port', String(tunnel.port)] : [];
  const encapsulated =
    mode === 'tun' && tunnel.type !== 'ipip'
      ? ['--tun-type', tunnel.type, ...gue, tunnel.checksum ? '--tun-csum' : '--tun-nocsum']
      : [];
  return [
    '-r',
    endpoint(one.address, port),
    METHODS[mode],
    ...encapsulated,
    '-w',
    String(one.weight),
    ...(one.upperThreshold === 0 ? [] : ['-x', String(one.upperThreshold)]),
    ...(one.lowerThreshold === 0 ? [] : ['-y', String(one.lowerThreshold)]),
  ].join(' ');
}

function endpoint(address: Address, port: number): string {
  return familyOf(address) === 6 ? `[${address}]:${port}` : `${address}:${port}`;
}

/** A prefix length as a mask of IPv4: 24 → 255.255.255.0. */
export function dotted(bits: number): string {
  return [0, 8, 16, 24].map((before) => 256 - 2 ** (8 - Math.min(8, Math.max(0, bits - before)))).join('.');
}
