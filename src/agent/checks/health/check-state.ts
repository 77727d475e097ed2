/**
 * The verdict on one probe: is what it asks alive? Pure: results and time come in, the new standing and the time of the
 * next probe come out. All times are milliseconds of one monotonic clock.
 *
 *            first result                    1 + retries failures in a row
 *   unknown ─────────────▶ up or down    up ──────────────────────────────▶ down
 *                                          ◀──────────────────────────────
 *                                              rise successes in a row (more for one that flaps: damping.ts)
 */
import type { CheckTiming } from '../../../model/config/virtual-service.ts';
import { computeDampedRise, nextFlapCount } from './flap-damping.ts';

export type HealthStatus = 'up' | 'down' | 'unknown';

/** What one probe found. `error` is a sentence for people, and says whom it speaks of. */
export type ProbeResult =
  | {
      readonly ok: true;
      readonly latencyMs: number;
      /** That the realserver shall have. */
      readonly weight?: number;
      /** When the certificate ends that it showed, epoch ms. */
      readonly certificateUntil?: number;
    }
  | {
      readonly ok: false;
      readonly latencyMs: number;
      readonly error: string;
      /** It failed on this director, before anything was sent. */
      readonly isUnsent?: true;
    };

/** What could not be asked for a reason of the director's own, one clause: that says nothing of the realserver. */
export interface SkippedProbe {
  readonly unasked: string;
}

export interface CheckState {
  readonly verdict: HealthStatus;
  /** When it came to this verdict. */
  readonly sinceMs: number;
  /** Results in a row that speak against the verdict. */
  readonly contraryResults: number;
  /** When the next probe starts. */
  readonly nextMs: number;
  /** Why the last failed probe failed; null once it is up again. */
  readonly lastError: string | null;
  /** Of the last successful probe. */
  readonly latencyMs: number | null;
  /** How often it went down, with less than five minutes of being up between (damping.ts). */
  readonly falls: number;
  /** What the last successful probe wants for the realserver (`sets_weight`); null: what is configured. */
  readonly weight: number | null;
  /** Of the last successful probe, epoch ms; absent: it saw none. */
  readonly certificateUntil?: number;
}

/**
 * The standing before the first probe, which comes after a random part of the warmup, so that a thousand checks configured at
 * once do not run at once.
 * @param verdict - `unknown` for what is new; what the kernel's table says for what is adopted
 * @param random - 0 ≤ random < 1
 */
export function createCheckState(
  verdict: HealthStatus,
  timing: CheckTiming,
  nowMs: number,
  random: number,
): CheckState {
  const nextMs = nowMs + Math.floor(random * timing.warmupMs);
  return {
    verdict,
    sinceMs: nowMs,
    contraryResults: 0,
    nextMs,
    lastError: null,
    latencyMs: null,
    weight: null,
    falls: 0,
  };
}

/**
 * The standing after a probe that ran from `startedMs` to `endedMs`.
 * @param damps - whether one that flaps has to prove more than its `rise`; it need not where nothing better is left
 */
export function updateCheckState(
  state: CheckState,
  timing: CheckTiming,
  result: ProbeResult,
  startedMs: number,
  endedMs: number,
  useDamping = true,
): CheckState {
  const regularMs = Math.max(startedMs + timing.intervalMs, endedMs);
  const updated = { ...state, ...getResultFields(result), nextMs: regularMs };
  const confirmsStatus = state.verdict === (result.ok ? 'up' : 'down');
  if (confirmsStatus) return { ...updated, contraryResults: 0, lastError: result.ok ? null : result.error };
  const contraryResults = state.contraryResults + 1;
  if (contraryResults < countResultsNeeded(state, timing, useDamping)) {
    // Only a failure is tried again early: a recovery is believed at the pace of the interval.
    return { ...updated, contraryResults, nextMs: result.ok ? regularMs : endedMs + timing.retryDelayMs };
  }
  const lastError = result.ok ? null : result.error;
  const falls = result.ok ? state.falls : nextFlapCount(state.falls, endedMs - state.sinceMs);
  return { ...updated, verdict: result.ok ? 'up' : 'down', sinceMs: endedMs, contraryResults: 0, lastError, falls };
}

/** What a result changes whatever the verdict is. */
function getResultFields(result: ProbeResult): Partial<CheckState> {
  if (!result.ok) return { lastError: result.error };
  const { latencyMs, weight = null, certificateUntil } = result;
  return { latencyMs, weight, ...(certificateUntil === undefined ? {} : { certificateUntil }) };
}

/** Results in a row that turn a verdict; nothing is known before the first, so the first decides. */
function countResultsNeeded({ verdict, falls }: CheckState, timing: CheckTiming, useDamping: boolean): number {
  if (verdict === 'unknown') return 1;
  return verdict === 'up' ? 1 + timing.retries : computeDampedRise(timing, useDamping ? falls : 0);
}

/** All checks of a destination must pass: one down is down, else one unknown is unknown. Without checks it is up. */
export function combineStatuses(statuses: readonly HealthStatus[]): HealthStatus {
  if (statuses.includes('down')) return 'down';
  return statuses.includes('unknown') ? 'unknown' : 'up';
}
