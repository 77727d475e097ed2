/**
 * Limits the rate of automatic hand-overs. After a director has stepped down, a rest period begins, during which it
 * neither steps down again nor offers to take the MASTER role back. A fault that affects whichever director is MASTER
 * would otherwise move the role back and forth. Each rest period is twice as long as the one before, until the role has
 * stayed in place for a long time.
 */

const FIRST_REST_MS = 300_000;
const MAX_REST_MS = 6 * 3_600_000;
/**
 * The rest period returns to FIRST_REST_MS after this many rest periods without a step-down. The number must be above
 * 2, because during a lasting fault a director steps down again after two periods: its own and its peer's.
 */
const FORGET_AFTER_RESTS = 4;

export interface StepDown {
  readonly atMs: number;
  readonly restMs: number;
  /** False until another director has taken over. A failed attempt does not make the next rest longer. */
  readonly hasMoved: boolean;
}

export function isResting(last: StepDown | undefined, nowMs: number): boolean {
  return last !== undefined && nowMs - last.atMs < last.restMs;
}

export function startRest(last: StepDown | undefined, nowMs: number): StepDown {
  const isRepeated = last !== undefined && nowMs - last.atMs < FORGET_AFTER_RESTS * last.restMs;
  const restMs = isRepeated ? Math.min(last.restMs * (last.hasMoved ? 2 : 1), MAX_REST_MS) : FIRST_REST_MS;
  return { atMs: nowMs, restMs, hasMoved: false };
}
