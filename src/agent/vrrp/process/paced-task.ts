/**
 * Work whose cost grows with the number of instances, and which any instance can ask for. Many requests cause one run,
 * and a pause after each run limits the task's share of the CPU.
 */
import type { Clock } from '../../kernel/clock.ts';

export interface TaskTiming {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  /** Runs the callback after all pending kernel input has been read. */
  readonly afterInput: (fn: () => void) => void;
}

const MAX_PAUSE_MS = 200;

export class PacedTask {
  readonly #timing: TaskTiming;
  readonly #maxShare: number;
  readonly #work: () => void;
  #isRequested = false;
  #pauseEndsMs = Number.NEGATIVE_INFINITY;
  #cancelTimer: () => void = () => undefined;

  /** @param maxShare - the largest share of the time that the task may take, from 0 to 1 */
  constructor(timing: TaskTiming, maxShare: number, work: () => void) {
    this.#timing = timing;
    this.#maxShare = maxShare;
    this.#work = work;
  }

  request(): void {
    if (this.#isRequested) return;
    this.#isRequested = true;
    const { clock, afterInput } = this.#timing;
    if (clock.now() >= this.#pauseEndsMs) afterInput(() => this.flush());
    else this.#cancelTimer = clock.setTimer(this.#pauseEndsMs, () => this.flush());
  }

  /** Does the work now if it has been requested. */
  flush(): void {
    if (!this.#isRequested) return;
    this.cancel();
    const { clock } = this.#timing;
    const startMs = clock.now();
    this.#work();
    const endMs = clock.now();
    // A stall during the work must not cause a long pause.
    this.#pauseEndsMs = endMs + Math.min((endMs - startMs) * (1 / this.#maxShare - 1), MAX_PAUSE_MS);
  }

  cancel(): void {
    this.#isRequested = false;
    this.#cancelTimer();
  }
}
