/** The result of a planned failover, and its texts. Does no I/O. */

import type { ResyncState } from '../../../model/status/agent-state.ts';
import { isUnderWay } from '../../../model/status/resync.ts';
import { formatConnectionCount } from '../drain/drain-messages.ts';
import { describeResyncCaveat } from './connection-caveats.ts';
import type { FailoverMove } from './failover-move.ts';

export interface Counts {
  readonly lost: number;
  /** The source NAT connections that could not continue. Absent if there was none. */
  readonly reset?: number;
  /** Set if `lost` or `left` comes from the kernel's counters, because the connections could not be listed. */
  readonly estimated?: true;
  /** Set if `left` is null although lvsctl waited, because the counters were useless too. */
  readonly uncounted?: true;
}

interface ResyncOutcome {
  /** The warnings of the new MASTER's test, and what it may lack because its resync was not complete. */
  readonly caveats?: readonly string[];
  /** Set if its resync was still under way at the end of the wait, so that the old MASTER must keep running. */
  readonly resyncing?: true;
}

export type HandOverResult =
  /** The hand-over succeeded. `left` is the number of connections that only the old MASTER has, or null if not counted. */
  | ({ readonly outcome: 'done'; readonly seconds: number; readonly left: number | null } & Counts & ResyncOutcome)
  /** The hand-over would lose connections and the operator did not accept this loss, so nothing was changed. */
  | ({ readonly outcome: 'refused' } & Counts)
  /** A notify command failed on the new MASTER, so the old one has the role again. */
  | { readonly outcome: 'returned'; readonly message: string }
  /** `isUnfit` is set if the role has moved, but the new MASTER has failed its test. */
  | { readonly outcome: 'failed'; readonly message: string; readonly isUnfit?: true };

export const RETURNED_HINT =
  'correct the command or its cause, and try again; if its exit code does not matter, add --force';

/** A resync that completes after the takeover does not undo the earlier gap, because clients have arrived meanwhile. */
export function toResyncOutcome(
  { to }: FailoverMove,
  before: readonly ResyncState[],
  after: readonly ResyncState[],
  warnings: readonly string[],
): ResyncOutcome {
  const resync = after[0] ?? before[0];
  const caveats = [...warnings, ...(resync === undefined ? [] : [describeResyncCaveat(to, resync)])];
  return { ...(caveats.length > 0 && { caveats }), ...(after.some(isUnderWay) && { resyncing: true }) };
}

/** Lists what a hand-over may have lost besides the counted connections. */
export function listCaveats(move: Pick<FailoverMove, 'caveats'>, result: HandOverResult): string[] {
  return [...(move.caveats ?? []), ...((result.outcome === 'done' && result.caveats) || [])];
}

/** @returns why the old MASTER must keep running, or null if it need not */
export function describeUnfinished(move: FailoverMove, result: HandOverResult): string | null {
  if (result.outcome !== 'done') return null;
  if (result.left) return `${formatConnectionCount(result.left, result.estimated)} not yet synced to ${move.to}`;
  return result.resyncing ? describeResyncing(move) : null;
}

export function describeResyncing({ from, to }: FailoverMove): string {
  return `${to} is still copying the connection table of ${from}`;
}

export const RESYNCING_HINT = 'run the same command again when lvsctl status shows that the resync has ended';

export function describeUncounted({ from, to }: FailoverMove): string {
  return `cannot tell whether ${to} knows all connections of ${from}: neither the table nor current counters could be read`;
}
