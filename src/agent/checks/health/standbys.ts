/**
 * Decides when the standbys of a service serve. They join while the normal realservers weigh less than the quorum.
 * They leave when the normal ones have had the quorum for `fail_back.after`. The hysteresis of the quorum does not
 * apply, so that directors with the same check results end with the same realservers. Does no I/O.
 */
import { evaluateHealthyWeight, type HealthyWeight } from './service-tracker.ts';

/** The state while the standbys serve. */
export interface ServingStandbys {
  readonly sinceMs: number;
  /** When they leave. null while the normal realservers are below the quorum. */
  readonly failBackMs: number | null;
}

export interface StandbyInputs {
  readonly needed: number;
  readonly failBackAfterMs: number;
  /** The weight of the normal realservers that can serve. */
  readonly normal: HealthyWeight;
  /** Whether any standby can serve. */
  readonly hasStandby: boolean;
  /** Whether the service was below its quorum. Its clients then cannot wait for the first results of the normal realservers. */
  readonly wasEmpty: boolean;
  /** The weight of the healthy realservers that would serve until the fail-back. */
  readonly interimWeight: number;
}

export function updateStandbys(
  before: ServingStandbys | null,
  { needed, failBackAfterMs, normal, hasStandby, wasEmpty, interimWeight }: StandbyInputs,
  nowMs: number,
): ServingStandbys | null {
  const status = evaluateHealthyWeight(normal, needed);
  if (status === 'unknown' && !wasEmpty) return before && { ...before, failBackMs: null };
  if (status !== 'up') return hasStandby ? { sinceMs: before?.sinceMs ?? nowMs, failBackMs: null } : null;
  if (before === null || interimWeight < needed) return null;
  const failBackMs = before.failBackMs ?? nowMs + failBackAfterMs;
  return nowMs < failBackMs ? { ...before, failBackMs } : null;
}
