/** The state of a resync, in which a director copies the IPVS connection table of a peer, and its texts. */
import type { ResyncState } from './agent-state.ts';

/** The longest resync. With the default timeouts, every entry has expired or been synced by then. */
export const RESYNC_LIMIT_MS = 900_000;

export type ResyncProgress = Pick<ResyncState, 'passes' | 'listed' | 'size' | 'copied' | 'unknown'>;

/** Whether waiting brings this director more connections. */
export function isUnderWay({ state }: Pick<ResyncState, 'state'>): boolean {
  return state === 'pending' || state === 'running';
}

export function formatResync(resync: ResyncState): string {
  return `resync from ${resync.director}: ${resync.state}${describeResult(resync)}`;
}

function describeResult(resync: ResyncState): string {
  const { state, problem, copied, unknown, durationMs } = resync;
  if (state === 'pending') return '';
  if (state === 'unavailable') return `, ${problem}`;
  const counts = [
    `${copied} ${copied === 1 ? 'entry' : 'entries'} copied`,
    ...(unknown > 0 ? [`${unknown} left out (unknown service, or tunnel between IPv4 and IPv6)`] : []),
    ...(state === 'complete' ? [`${(durationMs / 1000).toFixed(1)} s`] : describeShare(resync)),
  ];
  return `, ${counts.join(', ')}`;
}

function describeShare({ passes, listed, size }: ResyncProgress): string[] {
  if (passes > 0) return [`table read ${passes === 1 ? 'once' : `${passes} times`}, but it keeps changing`];
  return size === 0 ? [] : [`${Math.min(99, Math.floor((100 * listed) / size))}% of the table read`];
}
