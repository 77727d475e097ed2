/**
 * Counts request outcomes. Times are Unix times in fractional milliseconds, so that a test can compare them with the
 * time at which it injected a fault.
 */
import type { FailureCause } from './connect-to-target.ts';

export interface Outcome {
  /**
   * The scheduled start time of the request. The actual start was later only if the load generator was running late.
   */
  readonly startedMs: number;
  readonly endedMs: number;
  /** Name of the realserver, taken from the response body. */
  readonly server?: string;
  readonly cause?: FailureCause;
}

export interface ServerStatistics {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
  readonly ms: number;
}

export interface RequestStatistics {
  readonly startedMs: number;
  /**
   * The time at which the load test ended. While the test is still running, this is the time at which the latest
   * request completed.
   */
  readonly endedMs: number;
  readonly sent: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly servers: Readonly<Record<string, ServerStatistics>>;
  readonly causes: Readonly<Record<string, number>>;
  /**
   * The longest period without a successful request. The period can lie between two successes, before the first success
   * or after the last success. If the service never recovers, the period lasts until the end of the load test.
   */
  readonly longestGap: Gap;
  /**
   * The completion time of the latest successful request. If no request has succeeded, this is the start time of the
   * load test.
   */
  readonly lastSuccessMs: number;
}

export function createStatistics(startedMs: number): RequestStatistics {
  return {
    startedMs,
    endedMs: startedMs,
    sent: 0,
    succeeded: 0,
    failed: 0,
    servers: {},
    causes: {},
    longestGap: { fromMs: startedMs, toMs: startedMs, ms: 0 },
    lastSuccessMs: startedMs,
  };
}

/**
 * Adds the result of one request to the statistics. Results must be added in the order in which the requests completed.
 */
export function addOutcome(statistics: RequestStatistics, outcome: Outcome): RequestStatistics {
  const { server, cause, endedMs } = outcome;
  const sent = statistics.sent + 1;
  if (server === undefined) {
    const key = cause ?? 'unknown';
    const causes = { ...statistics.causes, [key]: (statistics.causes[key] ?? 0) + 1 };
    return { ...statistics, sent, endedMs, causes, failed: statistics.failed + 1 };
  }
  const before = statistics.servers[server];
  const after = { count: (before?.count ?? 0) + 1, firstMs: before?.firstMs ?? endedMs, lastMs: endedMs };
  return {
    ...statistics,
    sent,
    endedMs,
    succeeded: statistics.succeeded + 1,
    servers: { ...statistics.servers, [server]: after },
    longestGap: pickLongerGap(statistics.longestGap, statistics.lastSuccessMs, endedMs),
    lastSuccessMs: endedMs,
  };
}

/**
 * Adds the result of a request that completed after the load test ended. The result does not affect `longestGap`,
 * because no new requests were being sent at that time.
 */
export function addLateOutcome(statistics: RequestStatistics, outcome: Outcome): RequestStatistics {
  return { ...addOutcome(statistics, outcome), longestGap: statistics.longestGap };
}

/**
 * Completes the statistics at the end of the load test. The time from the last successful request to the end also
 * counts towards `longestGap`.
 */
export function finalizeStatistics(statistics: RequestStatistics, endedMs: number): RequestStatistics {
  return {
    ...statistics,
    endedMs,
    longestGap: pickLongerGap(statistics.longestGap, statistics.lastSuccessMs, endedMs),
  };
}

function pickLongerGap(gap: Gap, fromMs: number, toMs: number): Gap {
  return toMs - fromMs > gap.ms ? { fromMs, toMs, ms: toMs - fromMs } : gap;
}
