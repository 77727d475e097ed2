/** Exports the agent's table in the format of `ipvsadm -R` and `ipvsadm -Sn`, for the case that all checks pass. */

import { formatEndpoint } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { listFtpPorts } from '../../../model/config/ftp-helper.ts';
import { hasRoleCheck } from '../../../model/config/roles-and-standbys.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { DesiredService } from '../../../model/table/desired-table.ts';
import { buildHealthyTable } from '../../../model/table/healthy-table.ts';
import { getServiceFamily, type IpvsDestination, type IpvsService, type ServiceId } from '../../../model/table/ipvs.ts';
import type { UnsupportedSetting } from '../keepalived/export/unsupported-settings.ts';
import { LIMITS } from './parse-rules.ts';

const PROTOCOLS = { tcp: '-t', udp: '-u', sctp: '--sctp-service' } as const;
const METHODS = { dr: '-g', nat: '-m', tun: '-i', local: '-g', bypass: '-g' } as const;

/** Only a running check knows who has a role. No realserver of such a service gets a weight, so that no write goes astray. */
export function formatIpvsadmRules({ services }: Pick<Config, 'services'>): string {
  return services
    .flatMap((service) =>
      buildHealthyTable(service).flatMap((table) => formatRules(table, service.realservers.some(hasRoleCheck))),
    )
    .join('');
}

function formatRules({ service, destinations }: DesiredService, isRoleUnknown: boolean): string[] {
  const id = formatServiceId(service.id);
  return [
    `${['-A', id, '-s', service.scheduler, ...buildPersistenceArgs(service), ...buildFlagArgs(service)].join(' ')}\n`,
    ...destinations.map((own) => `-a ${id} ${formatDestinationArgs(isRoleUnknown ? { ...own, weight: 0 } : own)}\n`),
  ];
}

function formatServiceId(id: ServiceId): string {
  if (id.kind === 'mark') return `-f ${id.mark}${id.family === 6 ? ' -6' : ''}`;
  return `${PROTOCOLS[id.protocol]} ${formatEndpoint(id.address, id.port)}`;
}

function buildPersistenceArgs({ id, persistence }: IpvsService): string[] {
  if (persistence === null) return [];
  const { timeoutMs, prefixLength } = persistence;
  const isV6 = getServiceFamily(id) === 6;
  const mask = isV6 ? String(prefixLength) : formatNetmask(prefixLength);
  return ['-p', String(timeoutMs / 1000), ...(prefixLength === (isV6 ? 128 : 32) ? [] : ['-M', mask])];
}

function buildFlagArgs({ scheduler, schedulerPort, schedulerFallback, onePacket }: IpvsService): string[] {
  const flags = [
    ...(schedulerFallback ? [`${scheduler}-fallback`] : []),
    ...(schedulerPort ? [`${scheduler}-port`] : []),
  ];
  return [...(onePacket ? ['-o'] : []), ...(flags.length === 0 ? [] : ['-b', flags.join(',')])];
}

function formatDestinationArgs(destination: IpvsDestination): string {
  const { address, port, forward, tunnel, weight } = destination;
  const gue = tunnel?.type === 'gue' ? ['--tun-port', tunnel.port] : [];
  const encapsulation =
    tunnel === null || tunnel.type === 'ipip'
      ? []
      : ['--tun-type', tunnel.type, ...gue, tunnel.checksum === 'none' ? '--tun-nocsum' : '--tun-csum'];
  const limits = LIMITS.flatMap(([name, option]) => (destination[name] === 0 ? [] : [option, destination[name]]));
  return ['-r', formatEndpoint(address, port), METHODS[forward], ...encapsulation, '-w', weight, ...limits].join(' ');
}

/** Formats a prefix length as an IPv4 netmask: 24 → 255.255.255.0. */
export function formatNetmask(bits: number): string {
  return [0, 8, 16, 24].map((before) => 256 - 2 ** (8 - Math.min(8, Math.max(0, bits - before)))).join('.');
}

/** The keys for which the agent does more than write a table. Each has what the rules lack. */
const LOSSES: readonly (readonly [key: string, applies: (service: ServiceConfig) => unknown, why: string])[] = [
  [
    'checks.role',
    ({ realservers }) => realservers.some(hasRoleCheck),
    'the rules cannot know who has the role, so all weights are 0; give that realserver a weight',
  ],
  ['one_writer', ({ oneWriter }) => oneWriter, 'the writer never changes, and no connection is reset'],
  ['realservers.standby', ({ failBack }) => failBack, 'the standbys never take over'],
  ['shares', ({ shares }) => shares, 'exported as weights, which give these shares only while all realservers serve'],
  ['sorry', ({ sorry }) => sorry, 'the sorry server never takes over'],
  [
    'fwmark',
    ({ mark, externalMark }) => mark !== null && !externalMark,
    'add firewall rules that set the mark, or the service gets no traffic',
  ],
  [
    'source_nat',
    ({ sourceNat }) => sourceNat,
    'set net.ipv4.vs.conntrack=1 and add an SNAT rule for the connections of IPVS',
  ],
  ['ftp', (service) => listFtpPorts(service).length > 0, 'load the module ip_vs_ftp with the control ports'],
];

export function listIpvsadmLosses({ services, ipvs }: Pick<Config, 'services' | 'ipvs'>): UnsupportedSetting[] {
  const hasTimeouts = Object.values(ipvs.timeoutsMs).some((ms) => ms !== null);
  return [
    ...services.flatMap((service) =>
      LOSSES.flatMap(([key, applies, why]) =>
        applies(service) ? { path: `services.${service.name}.${key}`, why } : [],
      ),
    ),
    ...(hasTimeouts ? [{ path: 'ipvs.timeouts', why: 'set them with ipvsadm --set' }] : []),
  ];
}
