/** The event loop's single timer. It is set to the next deadline and measures how late it fires. */

import type { Clock } from '../../kernel/clock.ts';
import type { Log } from './journal-log.ts';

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
  /** Whether a BACKUP instance would take over if the timers ran now. */
  readonly isTakeoverDue: () => boolean;
}

/**
 * After a pause of the whole machine, the advertisements of that time can still be in the network card or the
 * hypervisor. A takeover that is late by this share of the interval therefore waits for them, once.
 */
const AFTER_PAUSE = { lateShare: 0.25, waitShare: 0.5, maxWaitMs: 50 } as const;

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
    this.#runAt(atMs, () => this.#fireOrWait(atMs));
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

  /**
   * Reads queued packets before running `fn`, so that a local delay is not mistaken for a MASTER that has stopped
   * advertising.
   */
  #runAt(atMs: number, fn: () => void): void {
    const { clock, afterInput } = this.#options;
    this.#cancel = clock.setTimer(atMs, () => afterInput(fn));
  }

  #fireOrWait(atMs: number): void {
    const { clock, intervalMs, isTakeoverDue } = this.#options;
    const { lateShare, waitShare, maxWaitMs } = AFTER_PAUSE;
    const nowMs = clock.now();
    if (nowMs - atMs < lateShare * intervalMs() || !isTakeoverDue()) this.#fire(atMs);
    // If the timer has been set again in the meantime, it fires by itself.
    else if (this.#atMs === atMs)
      this.#runAt(nowMs + Math.min(waitShare * intervalMs(), maxWaitMs), () => this.#fire(atMs));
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

/** Minimum time between two warnings, unless the lag is a new maximum. */
const MIN_LOG_INTERVAL_MS = 10_000;

/**
 * Measures timer lag: the time between a deadline and the moment the event loop runs. Late advertisements can cost a
 * healthy director its MASTER role, so every report includes the lag, and a lag of one advertisement interval or more
 * is logged.
 */
export class TimerLag {
  readonly #log: Log;
  #last = 0;
  #worst = 0;
  #loggedAtMs = Number.NEGATIVE_INFINITY;
  #loggedDueMs: number | null = null;

  constructor(log: Log) {
    this.#log = log;
  }

  /**
   * Records how late the event loop ran, and logs a long delay.
   * @param dueMs - when the loop should have run; each deadline is logged at most once
   * @param intervalMs - the shortest advertisement interval; a shorter lag is not logged
   */
  record(dueMs: number, nowMs: number, intervalMs: number): void {
    const lagMs = Math.max(0, nowMs - dueMs);
    const isWorst = lagMs > this.#worst;
    this.#last = lagMs;
    this.#worst = Math.max(lagMs, this.#worst);
    if (
      lagMs < intervalMs ||
      dueMs === this.#loggedDueMs ||
      (!isWorst && nowMs < this.#loggedAtMs + MIN_LOG_INTERVAL_MS)
    )
      return;
    this.#loggedAtMs = nowMs;
    this.#loggedDueMs = dueMs;
    const [silentMs, worstMs] = [lagMs, this.#worst].map(Math.round) as [number, number];
    this.#log('warning', `the VRRP process did not run for ${silentMs} ms`, { silentMs, worstMs });
  }

  /** The last and the worst timer lag, in milliseconds rounded to two decimals. */
  get measured(): { readonly last: number; readonly worst: number } {
    return { last: Math.round(this.#last * 100) / 100, worst: Math.round(this.#worst * 100) / 100 };
  }
}
