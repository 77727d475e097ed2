/** The loop's one timer: armed for the next deadline, and the measure of how late it was kept. */
import type { Clock } from '../../kernel/clock.ts';
import type { Log } from './journal-log.ts';
import { TimerLag } from './timer-lag.ts';

export interface DeadlineTimerOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** Calls back after whatever the kernel has for us already was read. */
  readonly afterInput: (fn: () => void) => void;
  readonly onDue: () => void;
  /** Of advertisements, the shortest; no lateness below it is told. */
  readonly intervalMs: () => number;
}

export class DeadlineTimer {
  readonly #options: DeadlineTimerOptions;
  readonly #lag: TimerLag;
  #atMs: number | null = null;
  #cancel: () => void = () => undefined;

  constructor(options: DeadlineTimerOptions) {
    this.#options = options;
    this.#lag = new TimerLag(options.log);
  }

  get latenessMs(): TimerLag['measured'] {
    return this.#lag.measured;
  }

  /** @param atMs when to call next; null: not at all */
  arm(atMs: number | null): void {
    if (atMs === this.#atMs) return;
    this.recordLagIfOverdue();
    this.#cancel();
    this.#atMs = atMs;
    if (atMs === null) return;
    const { clock, afterInput } = this.#options;
    // packets that arrived while we could not run are heard before the timers: silence is not concluded from our own delay
    this.#cancel = clock.setTimer(atMs, () => afterInput(() => this.#fire(atMs)));
  }

  /** After a stall something else may be there before the timer, and take its place: it was late all the same. */
  recordLagIfOverdue(): void {
    if (this.#atMs !== null && this.#options.clock.now() > this.#atMs) this.#recordLag(this.#atMs);
  }

  stop(): void {
    this.#cancel();
  }

  #fire(atMs: number): void {
    if (this.#atMs === atMs) {
      this.#atMs = null;
      this.#recordLag(atMs);
    }
    this.#options.onDue();
  }

  #recordLag(dueMs: number): void {
    this.#lag.record(dueMs, this.#options.clock.now(), this.#options.intervalMs());
  }
}
