/**
 * Turns a line of a peer's connection table into an entry for the sync daemon. The line lacks the forwarding method and
 * the firewall mark, so they come from this director's configuration. Does no I/O.
 */

import type { Config } from '../../model/config/config.ts';
import { KERNEL_DEFAULT_TIMEOUTS } from '../../model/config/connection-sync.ts';
import { PROBE_PORTS } from '../../model/config/via-vip-probes.ts';
import type { Mode, ServiceConfig } from '../../model/config/virtual-service.ts';
import { type ConnectionLine, isTemplate, toKernelAddress } from '../../model/ipvs-connection.ts';
import { OPEN_STATES, SYNC_FLAGS, type SyncEntry } from '../wire/ipvs-sync.ts';
import { type EntryOwners, type Forwarded, getOwners } from './entry-owners.ts';
import type { Offer } from './messages.ts';

/** An older kernel shows a timer that is overdue as a huge number. */
const MAX_EXPIRY_SECONDS = 2 ** 25;

export interface ResolvedEntry {
  readonly entry: SyncEntry;
  /** The time since the entry's last packet. Negative if the entry still has an earlier, longer timeout. */
  readonly idleSeconds: number;
}

/** The kernel lists whole seconds, so the answer errs towards true. */
export function hasPacketWithin({ idleSeconds }: ResolvedEntry, ms: number): boolean {
  return idleSeconds >= 0 && idleSeconds <= Math.ceil(ms / 1000) + 1;
}

export class EntryResolver {
  readonly #timeouts: Offer['timeouts'];
  readonly #directors: ReadonlySet<string>;
  readonly #owners: EntryOwners;

  constructor(config: Config, timeouts: Offer['timeouts']) {
    const { directors } = config;
    this.#timeouts = timeouts;
    this.#directors = new Set(directors.flatMap(({ dips }) => dips.map(({ address }) => toKernelAddress(address))));
    this.#owners = getOwners(config);
  }

  /** @returns `ignored` for an entry that no client needs, and `unknown` for one of no configured service */
  resolve(line: ConnectionLine): ResolvedEntry | 'ignored' | 'unknown' {
    const { client, clientPort, virtual, virtualPort, destination, expiresInSeconds } = line;
    const isProbe = clientPort >= PROBE_PORTS.first && this.#directors.has(client);
    // The kernel disables a template by setting its ports to 65535.
    const isDisabled = clientPort === 0 && virtualPort === 0xffff;
    if (isProbe || isDisabled || expiresInSeconds > MAX_EXPIRY_SECONDS) return 'ignored';
    // A sync message cannot describe a tunnel between address families.
    const isOneFamily = virtual.length === client.length && destination.length === client.length;
    const service = isOneFamily ? this.#owners.findService(line) : undefined;
    if (service === undefined) return 'unknown';
    if (this.#isRelayed(line, service)) return 'ignored';
    return isTemplate(line) ? toTemplate(line, service) : this.#toConnection(line, service);
  }

  /** Whether the entry only passes the connection on to the old MASTER. */
  #isRelayed(line: ConnectionLine, service: ServiceConfig): boolean {
    if (!this.#directors.has(line.destination) || findSorryMode(line, service) !== undefined) return false;
    return !service.realservers.some(({ address }) => toKernelAddress(address) === line.destination);
  }

  #toConnection(line: ConnectionLine, service: ServiceConfig): ResolvedEntry | 'ignored' {
    const { protocol, expiresInSeconds } = line;
    const state = OPEN_STATES.get(protocol);
    if (state === undefined || line.state !== (protocol === 'udp' ? 'UDP' : 'ESTABLISHED')) return 'ignored';
    const flags = protocol === 'udp' ? SYNC_FLAGS.inactive : 0;
    // The kernel rounds the remaining time down. The next packet restores the whole timeout.
    const entry = toSyncEntry(line, service, { flags, state, timeoutSeconds: expiresInSeconds + 1 });
    const { tcpMs, udpMs } = this.#timeouts;
    // SCTP has the default timeout of TCP, and no setting.
    const timeoutMs = { tcp: tcpMs, udp: udpMs }[protocol] ?? KERNEL_DEFAULT_TIMEOUTS.tcpMs;
    return { entry, idleSeconds: timeoutMs / 1000 - expiresInSeconds };
  }
}

/** A template keeps the timeout that it was created with, so it gets the whole one and not the remaining time. */
function toTemplate(line: ConnectionLine, service: ServiceConfig): ResolvedEntry | 'ignored' {
  if (service.persistence === null) return 'ignored';
  const timeoutSeconds = Math.ceil(service.persistence.timeoutMs / 1000);
  const state = line.state === 'ASSURED' ? 1 : 0;
  const entry = toSyncEntry(line, service, { flags: SYNC_FLAGS.template, state, timeoutSeconds });
  return { entry, idleSeconds: timeoutSeconds - line.expiresInSeconds };
}

export function toSyncEntry(
  line: ConnectionLine,
  service: ServiceConfig,
  { flags, state, timeoutSeconds }: Pick<SyncEntry, 'flags' | 'state' | 'timeoutSeconds'>,
): SyncEntry {
  const { protocol, client, clientPort, virtual, virtualPort, destination, destinationPort } = line;
  const method = SYNC_FLAGS[findSorryMode(line, service) ?? service.mode];
  const mark = service.mark ?? 0;
  return {
    protocol,
    client,
    clientPort,
    virtual,
    virtualPort,
    destination,
    destinationPort,
    flags: flags | method,
    state,
    mark,
    timeoutSeconds,
  };
}

export function findSorryMode({ destination }: Forwarded, { sorry }: ServiceConfig): Mode | undefined {
  if (sorry?.kind === 'host') return toKernelAddress(sorry.address) === destination ? sorry.mode : undefined;
  return sorry !== null && /^(7F000001|(0000:){7}0001)$/.test(destination) ? 'dr' : undefined;
}
