/**
 * How late the loop is: from when it should have run to when it did. A director whose adverts are late loses the role without
 * anything being broken, so what it measured is told with every report, and a whole interval of silence in the journal.
 */
import type { Log } from './journal-log.ts';

/** Between two lines, unless it was worse than ever. */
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
   * @param dueMs when the loop should have run; what comes before is not late, what comes again is told once
   * @param intervalMs the shortest interval of advertisements; nothing is said of what is shorter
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

  /** Milliseconds, to a hundredth. */
  get measured(): { readonly last: number; readonly worst: number } {
    return { last: Math.round(this.#last * 100) / 100, worst: Math.round(this.#worst * 100) / 100 };
  }
}
