/**
 * The state machine of one health check. It takes a probe result and the current time, and returns the new state, which
 * includes the time of the next probe. All times are milliseconds on one monotonic clock. Does no I/O.
 *
 * - unknown → up or down: the first result decides, but a failure is retried if the realserver starts as up
 * - up → down: 1 + `retries` consecutive failures
 * - down → up: `rise` consecutive successes, or more when flapping (flap-damping.ts)
 */

import type { CheckTiming } from '../../../model/config/checks/shared-keys.ts';
import { computeDampedRise, nextFlapCount } from './flap-damping.ts';
import { addProbe, type RecentProbes } from './recent-probes.ts';
import { type Doubt, updateUsualMs } from './suspects.ts';

export type HealthStatus = 'up' | 'down' | 'unknown';

/** The result of one probe. `error` is a message for operators that names the target. */
export type ProbeResult =
  | {
      readonly ok: true;
      readonly latencyMs: number;
      /** The weight to give the realserver (`sets_weight`). */
      readonly weight?: number;
      /** When the server's certificate expires, in epoch ms. */
      readonly certificateUntil?: number;
      /** Set if the server has answered with the `draining_status`. */
      readonly isDraining?: true;
    }
  | {
      readonly ok: false;
      readonly latencyMs: number;
      readonly error: string;
      /** True if the probe failed locally, before anything was sent. */
      readonly isUnsent?: true;
      /** True if the probe failed because its time ran out. */
      readonly isTimeout?: true;
      /** True if the server has answered, and the answer is wrong. */
      readonly isDenial?: true;
    };

/**
 * A probe that the director could not run, with the reason. A skipped probe does not affect the realserver's status.
 */
export interface SkippedProbe {
  readonly skipReason: string;
}

export interface CheckState {
  readonly verdict: HealthStatus;
  /** Set if the realserver gets traffic while the status is `unknown` (`start: up`). */
  readonly startsUp?: true;
  /** Set if the check started as down, and its realserver was missing from the IPVS table. */
  readonly wasRemoved?: true;
  /** Set for a role check, whose gain is as urgent as its loss. */
  readonly isRole?: true;
  /** Set if the first result replaces the initial status, whatever `retries` and `rise` say. */
  readonly isProvisional?: true;
  /** When the status last changed. */
  readonly sinceMs: number;
  /**
   * The number of consecutive probe results that contradict the current status, such as failures while the check is up.
   */
  readonly contraryResults: number;
  /** Set only with `suspect` (suspects.ts). */
  readonly doubt?: Doubt | undefined;
  /** The smoothed duration of the successful probes. Set only with `suspect`. */
  readonly usualMs?: number;
  /** When the last probe with a result started. Absent until there is one. */
  readonly ranMs?: number;
  /** When the next probe starts. */
  readonly nextMs: number;
  /** The error of the last failed probe, or null once the check is up again. */
  readonly lastError: string | null;
  /** The latency of the last successful probe. */
  readonly latencyMs: number | null;
  /** The latency from before a trial that was undone. It shows that a check which fails now has worked. */
  readonly earlierLatencyMs?: number | null | undefined;
  /**
   * The flap count: the number of times that the check has gone down. Counting restarts after the check has stayed up
   * for five minutes (flap-damping.ts).
   */
  readonly falls: number;
  /** How many of the latest probes have got a wrong answer, as opposed to none. It stops at 1 + `retries`. */
  readonly denials?: number;
  /** How many probes have failed. Absent until one has. */
  readonly failures?: number;
  /** Absent until there is a result. */
  readonly recent?: RecentProbes;
  /** The weight set by the last successful probe (`sets_weight`), or null to use the configured weight. */
  readonly weight: number | null;
  /**
   * The certificate expiry from the last successful probe that saw a certificate, in epoch ms. Absent if no such probe
   * has run.
   */
  readonly certificateUntil?: number;
}

/**
 * Returns the state before the first probe. The first probe runs at a random time within the warm-up period, so that
 * checks configured together do not all run at once.
 * @param verdict - `unknown` for a new check, or the status inferred from the kernel's table after a restart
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
 * Returns the check state after a probe that ran from `startedMs` to `endedMs`.
 * @param useDamping - whether a flapping check needs more than `rise` successes to come up. The caller passes false
 * when a service that uses the check has lost its quorum.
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
  const updated = {
    ...state,
    ...getResultFields(state, result),
    ...countDenials(state, timing, result),
    recent: addProbe(state.recent, result, endedMs),
    ranMs: startedMs,
    nextMs: regularMs,
  };
  if (timing.suspect) Object.assign(updated, getSuspectFields(state, result, endedMs - startedMs));
  const confirmsStatus = state.verdict === (result.ok ? 'up' : 'down');
  if (confirmsStatus) return { ...updated, contraryResults: 0, lastError: result.ok ? null : result.error };
  const contraryResults = state.contraryResults + 1;
  if (contraryResults < countResultsNeeded(state, timing, result, useDamping)) {
    const retryMs = endedMs + timing.retryDelayMs;
    const riseMs = state.isRole ? Math.min(regularMs, retryMs) : regularMs;
    return { ...updated, contraryResults, nextMs: result.ok ? riseMs : retryMs };
  }
  const lastError = result.ok ? null : result.error;
  const falls = result.ok || state.isRole ? state.falls : nextFlapCount(state.falls, endedMs - state.sinceMs);
  return { ...updated, verdict: result.ok ? 'up' : 'down', sinceMs: endedMs, contraryResults: 0, lastError, falls };
}

/** Returns the fields of the check state that a probe result always updates, even if the status does not change. */
function getResultFields(state: CheckState, result: ProbeResult): Partial<CheckState> {
  const { failures = 0, earlierLatencyMs = null } = state;
  if (!result.ok)
    return { lastError: result.error, failures: failures + 1, latencyMs: state.latencyMs ?? earlierLatencyMs };
  const { latencyMs, weight = null, certificateUntil } = result;
  return { latencyMs, weight, ...(certificateUntil === undefined ? {} : { certificateUntil }) };
}

function countDenials({ denials = 0 }: CheckState, { retries }: CheckTiming, result: ProbeResult): Partial<CheckState> {
  if ('isDenial' in result) return { denials: Math.min(denials + 1, 1 + retries) };
  return denials === 0 ? {} : { denials: 0 };
}

function getSuspectFields({ usualMs, doubt }: CheckState, { ok }: ProbeResult, tookMs: number): Partial<CheckState> {
  if (!ok) return { doubt: 'failed' };
  return { doubt: doubt === 'late' ? 'slow' : undefined, usualMs: updateUsualMs(usualMs, tookMs) };
}

function countResultsNeeded(
  { verdict, falls, startsUp, isProvisional, ranMs }: CheckState,
  timing: CheckTiming,
  { ok }: ProbeResult,
  useDamping: boolean,
): number {
  if (isProvisional && ranMs === undefined) return 1;
  if (verdict === 'unknown') return startsUp && !ok ? 1 + timing.retries : 1;
  return verdict === 'up' ? 1 + timing.retries : computeDampedRise(timing, useDamping ? falls : 0);
}

/**
 * Combines the statuses of all checks of a destination. The result is down if any check is down. Otherwise it is
 * unknown if any check is unknown. In all other cases, including no checks, it is up.
 */
export function combineStatuses(statuses: readonly HealthStatus[]): HealthStatus {
  if (statuses.includes('down')) return 'down';
  return statuses.includes('unknown') ? 'unknown' : 'up';
}

export type CombinedHealth = Pick<CheckState, 'verdict' | 'sinceMs' | 'weight'>;

/**
 * Returns the combined state of all checks of a destination. `sinceMs` is when the combined status last changed. If
 * several checks set a weight, the lowest weight is used.
 */
export function combineStates(states: readonly CheckState[]): CombinedHealth {
  const verdict = combineStatuses(states.map((state) => state.verdict));
  const times = states.filter((state) => state.verdict === verdict).map(({ sinceMs }) => sinceMs);
  // A destination that is down counts as down from the time when its first check failed. A destination that is up
  // counts as up from the time when its last check recovered.
  const sinceMs = times.length === 0 ? 0 : verdict === 'down' ? Math.min(...times) : Math.max(...times);
  const weights = states.flatMap(({ weight }) => weight ?? []);
  return { verdict, sinceMs, weight: weights.length === 0 ? null : Math.min(...weights) };
}
