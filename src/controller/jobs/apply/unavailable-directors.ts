/**
 * Decides whether an apply may skip some directors (`--partial`). The code calls a skipped director "absent". When such
 * a director is back, the other directors tell it that its configuration is outdated. It then stays BACKUP until a
 * later apply updates it.
 *
 * A director cannot be skipped if it is reachable but its state cannot be read, because it may be serving traffic. A
 * director that still runs keepalived is skipped until it is migrated.
 */
import type { HostPlan } from '../../judge/plan/plan.ts';

export function findAbsentDirectors(plans: readonly HostPlan[]): HostPlan[] {
  return plans.filter(
    ({ role, failure, unmanaged }) => role === 'director' && (failure?.kind === 'unreachable' || unmanaged),
  );
}

export function isApplyBlocked(plans: readonly HostPlan[], partial: boolean): boolean {
  const directors = plans.filter(({ role }) => role === 'director');
  const allowed = partial ? findAbsentDirectors(plans) : [];
  const missing = directors.filter((plan) => plan.failure !== null && !allowed.includes(plan));
  const hasNoDirector =
    directors.length > 0 && directors.every(({ failure, unmanaged }) => failure !== null || unmanaged);
  const blocked = plans.filter((plan) => plan.problems.length > 0 && !allowed.includes(plan));
  return missing.length > 0 || hasNoDirector || blocked.length > 0;
}

/** Whether the apply is blocked now, but could start if `--partial` were given. */
export function needsPartialFlag(plans: readonly HostPlan[]): boolean {
  return isApplyBlocked(plans, false) && !isApplyBlocked(plans, true);
}
