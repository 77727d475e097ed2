/** Which of the held connections count: what was open when the fault began, half of it opened in the last second. */
import type { HeldConnection } from '../../../vm-lab/load/connection-handle.ts';

/** As many of the late ones as there are early ones. */
const MAX_LATE_CONNECTIONS = 25;
/** One that was opened this long before may still be shaking hands. */
const HANDSHAKE_MS = 30;

export interface LostConnections {
  readonly connections: number;
  readonly connectionsLost: number;
  readonly downloads: number;
  readonly downloadsLost: number;
}

/** @param brokenMs when the fault began, on the clock of `openedMs`. */
export function countLostConnections(
  early: readonly HeldConnection[],
  late: readonly HeldConnection[],
  faultStartMs: number,
): LostConnections {
  const fresh = late
    .filter(({ openedMs }) => openedMs > faultStartMs - 1000 && openedMs < faultStartMs - HANDSHAKE_MS)
    .slice(-MAX_LATE_CONNECTIONS);
  const connections = [...early.filter(({ kind }) => kind === 'connection'), ...fresh];
  const downloads = early.filter(({ kind }) => kind === 'download');
  const lost = (all: readonly HeldConnection[]) => all.filter(({ cut }) => cut !== undefined).length;
  return {
    connections: connections.length,
    connectionsLost: lost(connections),
    downloads: downloads.length,
    downloadsLost: lost(downloads),
  };
}
