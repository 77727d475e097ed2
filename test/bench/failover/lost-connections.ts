/**
 * Counts the long-lived connections that a fault cut. The sample contains connections that were open at the fault, half
 * of them opened in the preceding second.
 */
import type { LongLivedConnection } from '../../../vm-lab/load/long-lived-connection-interface.ts';

/** Equal to the number of early connections. */
const MAX_LATE_CONNECTIONS = 25;
/** A connection opened this shortly before the fault may not have completed its handshake. */
const HANDSHAKE_MS = 30;

export interface LostConnections {
  readonly connections: number;
  readonly connectionsLost: number;
  readonly downloads: number;
  readonly downloadsLost: number;
  /** Those of both kinds that were old enough to be synced. */
  readonly syncedLost: number;
}

/** @param faultStartMs - start of the fault, on the same clock as `openedMs` */
export function countLostConnections(
  early: readonly LongLivedConnection[],
  late: readonly LongLivedConnection[],
  faultStartMs: number,
): LostConnections {
  const fresh = late
    .filter(({ openedMs }) => openedMs > faultStartMs - 1000 && openedMs < faultStartMs - HANDSHAKE_MS)
    .slice(-MAX_LATE_CONNECTIONS);
  const connections = [...early.filter(({ kind }) => kind === 'connection'), ...fresh];
  const downloads = early.filter(({ kind }) => kind === 'download');
  const lost = (all: readonly LongLivedConnection[]) => all.filter(({ cut }) => cut !== undefined).length;
  return {
    connections: connections.length,
    connectionsLost: lost(connections),
    downloads: downloads.length,
    downloadsLost: lost(downloads),
    syncedLost: lost(early),
  };
}
