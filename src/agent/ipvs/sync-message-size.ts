/**
 * Chooses the size of connection sync messages. The kernel holds back a partly filled message for up to 3 s, so a quiet
 * director sends one entry per message. A busy one fills a large message in milliseconds. Does no I/O.
 */
import type { Config } from '../../model/config/config.ts';
import { MAX_REFRESH_PERIOD_MS } from '../../model/config/connection-sync.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';

/** The default of `sync.maxlen`. */
const SMALL_BYTES = 64;
/** 34 IPv4 entries, in a datagram that no IPv6 link has to fragment. */
const LARGE_BYTES = 1_232;
const BUSY_ENTRIES_PER_SECOND = 2_000;

export interface SyncLoad {
  readonly table: readonly ServiceEntry[];
  /** Whether all peers accept large messages, which release 0.1.0 does not. Undefined if a peer has not been heard. */
  readonly peersAcceptLarge: boolean | undefined;
  /** Whether a peer has reported {@link isBusy}. */
  readonly isPeerBusy: boolean;
}

/** @param runningBytes - the size that the sending daemon uses now */
export function chooseMessageSize(
  { sync, services }: Config,
  { table, peersAcceptLarge, isPeerBusy }: SyncLoad,
  runningBytes: number | undefined,
): number {
  // No relay saves a NAT connection whose entry is still held back when the VIP moves.
  const hasNat = services.some(({ mode }) => mode === 'nat');
  if (sync.maxlen !== SMALL_BYTES || sync.unmanagedPeers || hasNat || peersAcceptLarge === false) return sync.maxlen;
  const rate = estimateEntriesPerSecond(table);
  // A new size restarts the daemon, which loses the entries of that moment. Without traffic there are none, so a
  // BACKUP changes together with its MASTER, and not after a failover.
  const isLarge =
    runningBytes === LARGE_BYTES
      ? isPeerBusy || rate > 0
      : peersAcceptLarge && (isPeerBusy || rate >= BUSY_ENTRIES_PER_SECOND);
  return isLarge ? LARGE_BYTES : SMALL_BYTES;
}

/** Whether a director uses large messages for traffic of its own. Two idle ones thus do not keep each other large. */
export function isBusy({ table }: SyncLoad, messageBytes: number): boolean {
  return messageBytes === LARGE_BYTES && estimateEntriesPerSecond(table) > 0;
}

/** A connection is synced when it opens, when it closes, and at its first packet in each refresh period. */
function estimateEntriesPerSecond(table: readonly ServiceEntry[]): number {
  let total = 0;
  for (const { destinations } of table)
    for (const { active, rates } of destinations)
      if (rates) total += Math.min(rates.inPackets, 2 * rates.connections + (active * 1_000) / MAX_REFRESH_PERIOD_MS);
  return total;
}
