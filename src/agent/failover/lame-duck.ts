/**
 * Decides when an old MASTER (the lame duck) has no connection left to serve. Its connection counters do not show that,
 * because they include the entries that the new MASTER syncs to it.
 */

import type { Config } from '../../model/config/config.ts';
import { isSyncActive } from '../../model/config/connection-sync.ts';
import { listNotifySections } from '../../model/config/sync-group.ts';
import { isProbeSource } from '../../model/config/via-vip-probes.ts';
import { type ConnectionEntry, getConnectionKey } from '../../model/ipvs-connection.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { Clock } from '../kernel/clock.ts';
import type { ListConnections } from '../kernel/connection-table.ts';
import { hasRelayEnded } from '../peer-sync/peer-state.ts';
import { countInstanceConnections, countInstancePackets, listInstanceVips } from '../table/count-vip-connections.ts';
import { IDLE_TIMEOUT_MS } from '../table/failover-connection-relay-expiry.ts';

export interface LameDuckOptions {
  readonly clock: Clock;
  readonly view: AgentView;
  readonly listConnections: ListConnections;
}

/** The kernel can skip a line while the table changes, so every conclusion needs this many readings. */
const READINGS = 2;
const READ_INTERVAL_MS = 5_000;
/** At most one part in this many of the time is spent on reading the table. */
const READ_INTERVAL_FACTOR = 10;
/** A provider sends the clients here until the new MASTER's command has moved the address. */
const ADDRESS_MOVE_MS = 120_000;

export class LameDuck {
  readonly #instance: string;
  readonly #options: LameDuckOptions;
  /** The synced entries at the hand-over. This director served them, and the new MASTER may not know them. */
  readonly #inherited = new Set<string>();
  readonly #startedMs: number;
  #readings = 0;
  #emptyReadings = 0;
  #nextReadMs = 0;
  #packets: { readonly count: number; readonly sinceMs: number } | null = null;

  constructor(instance: string, options: LameDuckOptions) {
    this.#instance = instance;
    this.#options = options;
    this.#startedMs = options.clock.now();
  }

  /** Call this after each reading of the IPVS table. The first call returns false, because its table may be too old. */
  isFinished(config: Config, table: readonly ServiceEntry[]): boolean {
    const nowMs = this.#options.clock.now();
    const isFirst = this.#packets === null;
    const count = countInstancePackets(config, this.#instance, table);
    if (this.#packets?.count !== count) this.#packets = { count, sinceMs: nowMs };
    const isConfirmed = listNotifySections(config, [this.#instance]).some(({ confirm }) => confirm !== undefined);
    if (isConfirmed && nowMs - this.#startedMs < ADDRESS_MOVE_MS) return false;
    if (countInstanceConnections(config, this.#instance, table) === 0) return !isFirst;
    if (!isSyncActive(config)) return false;
    if (this.#emptyReadings >= READINGS) return true;
    // The entries that remain belong to vanished clients, or to connections that now pass through the new MASTER alone.
    const isUnused = nowMs - this.#packets.sinceMs >= IDLE_TIMEOUT_MS;
    const vips = [...listInstanceVips(config, this.#instance)];
    if (isUnused && hasRelayEnded(vips, this.#options.view.peers.all, nowMs)) return true;
    if (nowMs >= this.#nextReadMs) void this.#readEntries(config);
    return false;
  }

  async #readEntries(config: Config): Promise<void> {
    const { clock, listConnections } = this.#options;
    const startMs = clock.now();
    this.#nextReadMs = Number.POSITIVE_INFINITY;
    const entries = await listConnections(listInstanceVips(config, this.#instance)).catch(() => null);
    const hasOwn = entries === null || this.#hasOwnConnections(config, entries);
    this.#emptyReadings = hasOwn ? 0 : this.#emptyReadings + 1;
    const isUrgent = entries !== null && (!hasOwn || this.#readings < READINGS);
    this.#nextReadMs =
      startMs + Math.max(isUrgent ? 0 : READ_INTERVAL_MS, (clock.now() - startMs) * READ_INTERVAL_FACTOR);
  }

  /** A closing entry counts too, because its client may still wait for an answer. Persistence templates do not count. */
  #hasOwnConnections(config: Config, entries: readonly ConnectionEntry[]): boolean {
    const clients = entries.filter(
      ({ client, clientPort }) => clientPort !== 0 && !isProbeSource(config, client, clientPort),
    );
    if (this.#readings++ < READINGS)
      for (const entry of clients) if (entry.isSynced) this.#inherited.add(getConnectionKey(entry));
    return clients.some((entry) => !entry.isSynced || this.#inherited.has(getConnectionKey(entry)));
  }
}
