/**
 * Limits the rate of automatic hand-overs. After a director has stepped down, a rest period begins, during which it
 * neither steps down again nor offers to take the MASTER role back. A fault that affects whichever director is MASTER
 * would otherwise move the role back and forth. Each rest period is twice as long as the one before, until the role has
 * stayed in place for a long time. Does no I/O.
 */

const FIRST_REST_MS = 300_000;
const MAX_REST_MS = 6 * 3_600_000;
/**
 * The rest period returns to FIRST_REST_MS after this many rest periods without a step-down. The number must be above
 * 2, because during a lasting fault a director steps down again after two periods: its own and its peer's.
 */
const FORGET_AFTER_RESTS = 4;

interface StepDown {
  readonly atMs: number;
  readonly restMs: number;
  /** False until another director has taken over. A failed attempt does not make the next rest longer. */
  hasMoved: boolean;
}

export class StepDownDamping {
  /** The last step-down of each instance, keyed by its first VIP, which does not change when it is renamed. */
  readonly #last = new Map<string, StepDown>();

  isResting(vip: string, nowMs: number): boolean {
    const last = this.#last.get(vip);
    return last !== undefined && nowMs - last.atMs < last.restMs;
  }

  recordStepDown(vip: string, nowMs: number): void {
    const last = this.#last.get(vip);
    const isRepeated = last !== undefined && nowMs - last.atMs < FORGET_AFTER_RESTS * last.restMs;
    const restMs = isRepeated ? Math.min(last.restMs * (last.hasMoved ? 2 : 1), MAX_REST_MS) : FIRST_REST_MS;
    this.#last.set(vip, { atMs: nowMs, restMs, hasMoved: false });
  }

  /** Records that this director is not MASTER of the instance. */
  recordMoved(vip: string): void {
    const last = this.#last.get(vip);
    if (last !== undefined) last.hasMoved = true;
  }
}
