/**
 * Counts request outcomes. Times are Unix times in fractional milliseconds, so that a test can compare them with the
 * time at which it injected a fault.
 */
import type { FailureCause } from './connect-to-target.ts';

export interface Outcome {
  /** The scheduled start time. The request really started at this time, unless the generator was late. */
  readonly startedMs: number;
  readonly endedMs: number;
  /** Name of the realserver, taken from the response body. */
  readonly server?: string;
  readonly cause?: FailureCause;
}

export interface ServerTally {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
  readonly ms: number;
}

export interface Tally {
  readonly startedMs: number;
  /** The time at which the run ended. During the run, the time of the latest outcome. */
  readonly endedMs: number;
  readonly sent: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly servers: Readonly<Record<string, ServerTally>>;
  readonly causes: Readonly<Record<string, number>>;
  /**
   * The longest time without a success: between two successes, before the first or after the last. If the service never
   * recovers, the gap lasts until the end of the run.
   */
  readonly longestGap: Gap;
  /** Completion time of the latest success, or the start of the run if there was none. */
  readonly lastSuccessMs: number;
}

export function createTally(startedMs: number): Tally {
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

/** Adds one outcome. Outcomes must be added in order of completion. */
export function addOutcome(tally: Tally, outcome: Outcome): Tally {
  const { server, cause, endedMs } = outcome;
  const sent = tally.sent + 1;
  if (server === undefined) {
    const key = cause ?? 'unknown';
    const causes = { ...tally.causes, [key]: (tally.causes[key] ?? 0) + 1 };
    return { ...tally, sent, endedMs, causes, failed: tally.failed + 1 };
  }
  const before = tally.servers[server];
  const after = { count: (before?.count ?? 0) + 1, firstMs: before?.firstMs ?? endedMs, lastMs: endedMs };
  return {
    ...tally,
    sent,
    endedMs,
    succeeded: tally.succeeded + 1,
    servers: { ...tally.servers, [server]: after },
    longestGap: pickLongerGap(tally.longestGap, tally.lastSuccessMs, endedMs),
    lastSuccessMs: endedMs,
  };
}

/**
 * Adds an outcome that completed after the run ended. It does not affect `longestGap`, because no new requests were
 * being sent.
 */
export function addLateOutcome(tally: Tally, outcome: Outcome): Tally {
  return { ...addOutcome(tally, outcome), longestGap: tally.longestGap };
}

/** Ends the run. The time since the last success also counts as a gap. */
export function closeTally(tally: Tally, endedMs: number): Tally {
  return { ...tally, endedMs, longestGap: pickLongerGap(tally.longestGap, tally.lastSuccessMs, endedMs) };
}

function pickLongerGap(gap: Gap, fromMs: number, toMs: number): Gap {
  return toMs - fromMs > gap.ms ? { fromMs, toMs, ms: toMs - fromMs } : gap;
}
