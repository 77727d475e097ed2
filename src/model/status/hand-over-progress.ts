/**
 * Tracks the progress of a requested hand-over (planned failover) from the successive states that the old MASTER
 * reports. Does no I/O.
 */
import type { InstanceState } from './agent-state.ts';

export interface HandOverProgress {
  /** Whether the MASTER has reported that the hand-over has started. */
  readonly hasBegun: boolean;
  readonly outcome: 'waiting' | 'given' | 'kept';
}

/** If the agent has not started the hand-over within this time, it is assumed to keep the MASTER role. */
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
