/**
 * Decides which persistence templates of this director must give way to those of another. Connection sync refreshes a
 * template, but never changes its realserver (ip_vs_sync.c, ip_vs_proc_conn). Does no I/O.
 */

import { addressToBytes } from '../../model/address.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { type ConnectionLine, parseKernelAddress } from '../../model/ipvs-connection.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';
import type { Forwarded } from '../resync/entry-owners.ts';
import { toSyncEntry } from '../resync/entry-resolver.ts';
import { SYNC_FLAGS, type SyncEntry, toStandIn } from '../wire/ipvs-sync.ts';
import type { VipRoles } from './vip-roles.ts';

/** `shared` stands for a service that several directors can serve, as with BGP. */
export type ServiceRole = 'own' | 'peer' | 'shared';

export interface Conflict {
  readonly service: ServiceConfig;
  readonly own: ConnectionLine;
  readonly heard: SyncEntry;
  /** The connections that this director has scheduled by its template. They keep it from expiring. */
  readonly holders: readonly ConnectionLine[];
}

export function findServiceRole({ listen }: ServiceConfig, template: SyncEntry, roles: VipRoles): ServiceRole {
  if (template.protocol !== 'ip') return roles.get(parseKernelAddress(template.virtual)) ?? 'shared';
  // The template of a firewall mark covers all VIPs of the service.
  const [role, ...others] = new Set(
    listen.length === 0 ? roles.values() : listen.map(({ address }) => roles.get(address)),
  );
  return role === undefined || others.length > 0 ? 'shared' : role;
}

export function isSameDestination(own: Forwarded, heard: Forwarded): boolean {
  return own.destination === heard.destination && own.destinationPort === heard.destinationPort;
}

/** The directors see a realserver return at slightly different times. */
const SAME_TIME_MS = 3_000;

/**
 * A BACKUP follows its MASTER. Among active directors, an unused template gives way. Otherwise the realserver that has
 * served for longer wins, because a client leaves one only when it is out of service. The lower address breaks a tie,
 * so that two directors do not swap forever.
 */
export function mustGiveWay(
  { service, own, heard, holders }: Conflict,
  role: ServiceRole,
  times: ServingTimes,
): boolean {
  if (role === 'peer') return true;
  const [ownMs, heardMs] = [findServingTime(times, service, own), findServingTime(times, service, heard)];
  if (heardMs === undefined) return false;
  if (holders.length === 0 || ownMs === undefined) return true;
  if (role === 'own') return false;
  if (Math.abs(ownMs - heardMs) > SAME_TIME_MS) return heardMs < ownMs;
  return `${heard.destination} ${heard.destinationPort}` < `${own.destination} ${own.destinationPort}`;
}

/** Since when each realserver of a persistent service has had a weight. */
export type ServingTimes = ReadonlyMap<string, number>;

export function updateServingTimes(before: ServingTimes, table: readonly ServiceEntry[], nowMs: number): ServingTimes {
  const keys = table.flatMap(({ service: { id, persistence }, destinations }) => {
    const services = id.kind === 'mark' ? [id.mark] : [`${id.address} ${id.port}`, `${id.address} 0`];
    const serving = persistence ? destinations.filter(({ destination }) => destination.weight > 0) : [];
    return serving.flatMap(({ destination }) => services.map((service) => `${service} ${destination.address}`));
  });
  return new Map(keys.map((key) => [key, before.get(key) ?? nowMs]));
}

/** The template of an FTP service has port 0. */
function findServingTime(times: ServingTimes, { mark }: ServiceConfig, template: Forwarded): number | undefined {
  const service = mark ?? `${parseKernelAddress(template.virtual)} ${template.virtualPort}`;
  return times.get(`${service} ${parseKernelAddress(template.destination)}`);
}

/** Returns the values that a template shares with the connections that hold it. */
export function getHolderKey({ name, persistence }: ServiceConfig, { client, destination }: ConnectionLine): string {
  const bytes = addressToBytes(parseKernelAddress(client));
  const bits = persistence?.netmask ?? 8 * bytes.length;
  const network = bytes.map((byte, index) => byte & (0xff00 >> Math.max(0, Math.min(8, bits - 8 * index))));
  return `${name} ${network.toHex()} ${destination}`;
}

/** The states of IPVS in the order of their numbers (include/net/ip_vs.h). UDP has only the first. */
const TCP_STATES = [
  'NONE',
  'ESTABLISHED',
  'SYN_SENT',
  'SYN_RECV',
  'FIN_WAIT',
  'TIME_WAIT',
  'CLOSE',
  'CLOSE_WAIT',
  'LAST_ACK',
];
const SCTP_ESTABLISHED = 8;

/** Returns the entries that turn the holders of a template into copies, which hold nothing. */
export function listReleaseEntries({ service, holders }: Conflict): SyncEntry[] {
  return holders.flatMap((line) => {
    const isOpen = line.state === 'ESTABLISHED';
    const state = line.protocol === 'sctp' && isOpen ? SCTP_ESTABLISHED : Math.max(0, TCP_STATES.indexOf(line.state));
    const copy = toSyncEntry(line, service, { flags: 0, state, timeoutSeconds: line.expiresInSeconds + 1 });
    // Only an active entry replaces another.
    return [toStandIn(line, 'drop'), copy, ...(isOpen ? [] : [{ ...copy, flags: copy.flags | SYNC_FLAGS.inactive }])];
  });
}

/** Returns the entry that makes this director's template expire in a second. */
export function toExpiryEntry({ service, own }: Conflict): SyncEntry {
  return toSyncEntry(own, service, { flags: SYNC_FLAGS.template, state: 0, timeoutSeconds: 1 });
}
