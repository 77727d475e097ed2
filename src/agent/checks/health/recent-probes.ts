/** The loss and the latencies of a check's recent probes, in a fixed amount of memory. Does no I/O. */

/** The statistics cover the current period and the one before it. */
const PERIOD_MS = 300_000;
/** A duration of 0 has no logarithm. */
const MIN_LATENCY_MS = 0.01;

interface Period {
  readonly passed: number;
  readonly failed: number;
  /** The sum of the logarithms. Their mean is the usual latency, on which a few slow probes have little effect. */
  readonly logSum: number;
  readonly worstMs: number;
}

export interface RecentProbes extends Period {
  readonly sinceMs: number;
  readonly before: Period;
}

const EMPTY: Period = { passed: 0, failed: 0, logSum: 0, worstMs: 0 };

export function addProbe(
  recent: RecentProbes | undefined,
  { ok, latencyMs }: { readonly ok: boolean; readonly latencyMs: number },
  nowMs: number,
): RecentProbes {
  const { sinceMs, before, passed, failed, logSum, worstMs } =
    recent !== undefined && nowMs - recent.sinceMs < PERIOD_MS ? recent : beginPeriod(recent, nowMs);
  return {
    sinceMs,
    before,
    passed: passed + Number(ok),
    failed: failed + Number(!ok),
    logSum: ok ? logSum + Math.log(Math.max(MIN_LATENCY_MS, latencyMs)) : logSum,
    worstMs: ok ? Math.max(worstMs, latencyMs) : worstMs,
  };
}

function beginPeriod(last: RecentProbes | undefined, nowMs: number): RecentProbes {
  const { passed, failed, logSum, worstMs } = last ?? EMPTY;
  return { sinceMs: nowMs, before: { passed, failed, logSum, worstMs }, ...EMPTY };
}

/** The results are rounded, so that the state stream seldom has to send them again. */
export function getLoss({ passed, failed, before }: RecentProbes): number {
  const lost = failed + before.failed;
  return Math.ceil((1_000 * lost) / (lost + passed + before.passed)) / 1_000;
}

/** Returns undefined if no probe has passed. */
export function getLatencies(recent: RecentProbes): Record<'usualMs' | 'worstMs', number> | undefined {
  const { passed, logSum, worstMs, before } = recent;
  if (passed + before.passed === 0) return undefined;
  const usualMs = Math.exp((logSum + before.logSum) / (passed + before.passed));
  return { usualMs: Math.round(usualMs * 10) / 10, worstMs: Math.round(Math.max(worstMs, before.worstMs) * 10) / 10 };
}
