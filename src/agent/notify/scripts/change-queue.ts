/** Moves that wait while commands run: bounded, so that an instance that flaps does not put them off for ever. Pure. */
import type { StateChange } from '../state-changes.ts';
import type { NotifiedState, VrrpSubject } from '../vrrp-subject.ts';
import type { ServiceSubject } from './service-subject.ts';

/** Of a virtual router, or of a service. */
export type AnyStateChange = StateChange<VrrpSubject | ServiceSubject>;

/** A failover there and back is four at most. */
export const MAX_QUEUED_CHANGES = 8;

export interface QueueResult<M> {
  readonly waiting: readonly M[];
  /** States that will not be told. */
  readonly skipped: readonly NotifiedState[];
}

/** @param last - what is being told, or was told last, before all that waits */
export function enqueueChange<M extends AnyStateChange>(
  waiting: readonly M[],
  change: M,
  last: NotifiedState | undefined,
): QueueResult<M> {
  if (waiting.length < MAX_QUEUED_CHANGES) return { waiting: [...waiting, change], skipped: [] };
  return collapseQueue([...waiting, change], last);
}

/** Only where it all ends counts, and not even that when it is where it began. */
export function collapseQueue<M extends AnyStateChange>(
  waiting: readonly M[],
  last: NotifiedState | undefined,
): QueueResult<M> {
  const change = waiting.at(-1);
  const kept = change === undefined || change.to === last ? [] : [change];
  return { waiting: kept, skipped: waiting.slice(0, waiting.length - kept.length).map(({ to }) => to) };
}
