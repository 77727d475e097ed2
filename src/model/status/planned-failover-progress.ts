/**
 * Tracks the progress of a requested hand-over (planned failover) from the successive states that the old MASTER
 * reports. Does no I/O.
 */
import type { InstanceState } from './agent-state.ts';

export interface HandOverProgress {
  /**
   * Whether the current MASTER has reported that it has started to hand over its role to another director (planned
   * failover).
   */
  readonly hasBegun: boolean;
  readonly outcome: 'waiting' | 'given' | 'kept';
}

/**
 * The time limit for the agent to start a requested hand-over (planned failover). After this time, lvsctl assumes that
 * the director stays MASTER.
 */
const START_TIMEOUT_MS = 3_000;

export const NEW_HAND_OVER: HandOverProgress = { hasBegun: false, outcome: 'waiting' };

/**
 * Returns the new progress of a hand-over (planned failover), based on the latest state that the old MASTER reported.
 * @param elapsedMs - the time since the hand-over was requested
 */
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
