/**
 * Tracks the offset between the wall clock and the monotonic clock. The offset stays constant unless the wall clock is
 * stepped, so converted timestamps are stable.
 */
import type { Clock } from '../kernel/clock.ts';

/**
 * The threshold for detecting a step of the wall clock. If the offset between the two clocks changes by less than this,
 * the change is treated as measurement jitter.
 */
const CLOCK_STEP_MS = 100;

export class WallClockOffset {
  readonly #clock: Clock;
  #offsetMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns a function that converts monotonic ms to epoch ms, using the current offset between the two clocks. */
  getConverter(): (ms: number) => number {
    const now = this.#clock.wall() - this.#clock.now();
    if (Math.abs(now - this.#offsetMs) > CLOCK_STEP_MS) this.#offsetMs = now;
    const offsetMs = this.#offsetMs;
    return (ms) => Math.round(ms + offsetMs);
  }
}
