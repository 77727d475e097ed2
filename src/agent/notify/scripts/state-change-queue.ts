/**
 * The queue of state changes that wait for their notify commands. It is bounded, so that a flapping instance cannot
 * delay the latest state for ever. Does no I/O.
 */

import type { NotifiedState, VrrpSubject } from '../instances-and-sync-groups.ts';
import type { StateChange } from '../state-changes.ts';
import type { ServiceSubject } from './quorums-and-realservers.ts';

/** A state change of an instance, a sync group, a service's quorum or a realserver. */
export type AnyStateChange = StateChange<VrrpSubject | ServiceSubject>;

/** The maximum queue length. A failover followed by a failback causes at most four changes. */
export const MAX_QUEUED_CHANGES = 8;

export interface QueueResult<M> {
  readonly waiting: readonly M[];
  /** States that were dropped without being notified. */
  readonly skipped: readonly NotifiedState[];
}

/**
 * Adds a state change to the queue. If the queue is full, all older changes are dropped.
 * @param last - the state whose notify commands are running or, if none are running, the last notified state
 */
export function enqueueChange<M extends AnyStateChange>(
  waiting: readonly M[],
  change: M,
  last: NotifiedState | undefined,
): QueueResult<M> {
  if (waiting.length < MAX_QUEUED_CHANGES) return { waiting: [...waiting, change], skipped: [] };
  return collapseQueue([...waiting, change], last);
}

/**
 * Drops all queued state changes except the newest. The newest is dropped too if it returns to `last`, the state whose
 * notify commands were started most recently.
 */
export function collapseQueue<M extends AnyStateChange>(
  waiting: readonly M[],
  last: NotifiedState | undefined,
): QueueResult<M> {
  const change = waiting.at(-1);
  const kept = change === undefined || change.to === last ? [] : [change];
  return { waiting: kept, skipped: waiting.slice(0, waiting.length - kept.length).map(({ to }) => to) };
}
