/**
 * Limits the rate of automatic hand-overs. After a director has stepped down, a rest period begins, during which it
 * neither steps down again nor offers to take the MASTER role back. A fault that affects whichever director is MASTER
 * would otherwise move the role back and forth. One step-down does not show such a fault, so the first rest is short.
 */

/** The rest after a first step-down, and after one in which no peer has taken over. */
const SHORT_REST_MS = 10_000;
/** The rest after the second step-down. Each later one is twice as long as the one before. */
const LONG_REST_MS = 300_000;
const MAX_REST_MS = 6 * 3_600_000;
/**
 * The step-downs are forgotten after this many long rests without another one. The number must be above 2, because
 * during a lasting fault a director steps down again after two periods: its own and its peer's.
 */
const FORGET_AFTER_RESTS = 4;

export interface StepDown {
  readonly atMs: number;
  /** The number of earlier step-downs in which a peer has taken over. */
  readonly earlier: number;
  /** False until another director has taken over. */
  readonly hasMoved: boolean;
}

/** @param isSick - whether a tracker is down, which shows that staying would help no client */
export function isResting(last: StepDown | undefined, nowMs: number, isSick = false): boolean {
  if (last === undefined) return false;
  return nowMs - last.atMs < (last.hasMoved && last.earlier > 0 && !isSick ? getLongRestMs(last) : SHORT_REST_MS);
}

export function startRest(last: StepDown | undefined, nowMs: number): StepDown {
  const isRepeated = last !== undefined && nowMs - last.atMs < FORGET_AFTER_RESTS * getLongRestMs(last);
  return { atMs: nowMs, earlier: isRepeated ? last.earlier + Number(last.hasMoved) : 0, hasMoved: false };
}

function getLongRestMs({ earlier }: StepDown): number {
  return Math.min(LONG_REST_MS * 2 ** Math.max(0, earlier - 1), MAX_REST_MS);
}
