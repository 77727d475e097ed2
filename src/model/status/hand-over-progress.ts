/** Tracks the progress of a requested hand-over from successive states of the old MASTER. Pure. */
import type { InstanceState } from './agent-state.ts';

export interface HandOverProgress {
  /** Whether the MASTER has been seen handing over. */
  readonly hasBegun: boolean;
  readonly outcome: 'waiting' | 'given' | 'kept';
}

/** An agent that has not started the hand-over by this time is not going to. */
const START_TIMEOUT_MS = 3_000;

export const NEW_HAND_OVER: HandOverProgress = { hasBegun: false, outcome: 'waiting' };

/** @param elapsedMs - time since the hand-over was requested */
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
