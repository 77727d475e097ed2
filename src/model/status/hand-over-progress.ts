/** Where a hand-over that was asked for stands, from one look at the old MASTER's state to the next. Pure. */
import type { InstanceState } from './agent-state.ts';

export interface HandOverProgress {
  /** It has been seen to hand over. */
  readonly hasBegun: boolean;
  readonly outcome: 'waiting' | 'given' | 'kept';
}

/** An agent that has not begun by then never will. */
const START_TIMEOUT_MS = 3_000;

export const NEW_HAND_OVER: HandOverProgress = { hasBegun: false, outcome: 'waiting' };

/** @param sinceMs - how long ago it was asked for */
export function updateHandOverProgress(
  before: HandOverProgress,
  instance: InstanceState,
  elapsedMs: number,
): HandOverProgress {
  if (instance.state !== 'MASTER') return { hasBegun: true, outcome: 'given' };
  if (instance.handingOver !== undefined) return { hasBegun: true, outcome: 'waiting' };
  const isOver = before.hasBegun || elapsedMs >= START_TIMEOUT_MS;
  return { hasBegun: before.hasBegun, outcome: isOver ? 'kept' : 'waiting' };
}
