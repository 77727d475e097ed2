/**
 * Decides when the standbys of a service serve. They join while the normal realservers weigh less than the quorum.
 * They leave when the normal ones have had the quorum for `fail_back.after`. The hysteresis of the quorum does not
 * apply, so that directors with the same check results end with the same realservers. The wait follows the peers that
 * serve clients, so that a database has one writer. Does no I/O.
 */
import { evaluateHealthyWeight, type HealthyWeight } from './service-tracker.ts';

/** Where a peer that serves clients sends them: to the normal realservers, or to the standbys until the fail-back. */
export type Lead = 'normal' | 'waiting';

/** The state while the standbys serve. */
export interface ServingStandbys {
  readonly sinceMs: number;
  /** When they leave. null while the normal realservers are below the quorum. */
  readonly failBackMs: number | null;
  /** Set if no realserver served when they joined. */
  readonly followsOutage?: true;
}

export interface StandbyInputs {
  readonly needed: number;
  readonly failBackAfterMs: number;
  readonly normal: HealthyWeight;
  /** Whether any standby can serve. */
  readonly hasStandby: boolean;
  /** Whether the service was below its quorum. Its clients then cannot wait for the first results of the normal realservers. */
  readonly wasEmpty: boolean;
  /** The weight of the healthy realservers that would serve until the fail-back. */
  readonly interimWeight: number;
  /** How much later one realserver can pass its checks than another that has returned at the same moment. */
  readonly windowMs: number;
  readonly lead: Lead | undefined;
}

export function updateStandbys(
  before: ServingStandbys | null,
  { needed, failBackAfterMs, normal, hasStandby, wasEmpty, interimWeight, windowMs, lead }: StandbyInputs,
  nowMs: number,
): ServingStandbys | null {
  const status = evaluateHealthyWeight(normal, needed);
  const serving = before ?? { sinceMs: nowMs, failBackMs: null, ...(wasEmpty && { followsOutage: true }) };
  if (status === 'unknown' && !wasEmpty) return before && { ...before, failBackMs: null };
  if (status !== 'up') return hasStandby ? { ...serving, failBackMs: null } : null;
  if (interimWeight < needed || lead === 'normal') return null;
  const failBackMs = serving.failBackMs ?? nowMs + failBackAfterMs;
  if (lead === 'waiting') return { ...serving, failBackMs };
  // A standby that was only the first to be probed has not replaced anything.
  const wasFirst = serving.followsOutage && serving.failBackMs === null && nowMs - serving.sinceMs <= windowMs;
  return before !== null && !wasFirst && nowMs < failBackMs ? { ...before, failBackMs } : null;
}
