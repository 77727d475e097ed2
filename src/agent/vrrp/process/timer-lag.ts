/**
 * Measures timer lag: the time between a deadline and the moment the event loop runs. Late advertisements can cost a
 * healthy director its MASTER role, so every report includes the lag, and a lag of one advertisement interval or more
 * is logged.
 */
import type { Log } from './journal-log.ts';

/** Minimum time between two warnings, unless the lag is a new maximum. */
const MIN_LOG_INTERVAL_MS = 10_000;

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
