/** The event loop's single timer. It is set to the next deadline and measures how late it fires. */
import type { Clock } from '../../kernel/clock.ts';
import type { Log } from './journal-log.ts';
import { TimerLag } from './timer-lag.ts';

export interface DeadlineTimerOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** Runs the callback after all pending kernel input has been read. */
  readonly afterInput: (fn: () => void) => void;
  readonly onDue: () => void;
  /**
   * Returns the shortest advertisement interval. If the timer fires late by less than this interval, the delay is not
   * logged.
   */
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

  /**
   * Sets the timer.
   * @param atMs - when to call `onDue`; null disables the timer
   */
  arm(atMs: number | null): void {
    if (atMs === this.#atMs) return;
    this.recordLagIfOverdue();
    this.#cancel();
    this.#atMs = atMs;
    if (atMs === null) return;
    const { clock, afterInput } = this.#options;
    // Read queued packets before running timers, so that a local delay is not mistaken for a MASTER that has stopped
    // advertising.
    this.#cancel = clock.setTimer(atMs, () => afterInput(() => this.#fire(atMs)));
  }

  /**
   * Records how late the timer is, if its deadline has already passed. This is needed after the process has stalled:
   * another event can run first and reset the timer, and the delay would then go unnoticed.
   */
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
