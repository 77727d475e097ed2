/** A host's line of PLAY RECAP from what was planned and what was done there. */

import type { HostRun } from '../../cluster/apply/run.ts';
import type { HostPlan } from '../../cluster/plan/plan.ts';
import type { HostRecap } from '../../output/recap.ts';

/** `ok` counts reading the facts and every operation that ended well, changed or not; `skipped` those without need. */
export function buildHostRecap(plan: HostPlan, run: HostRun | undefined): HostRecap {
  const failure = run?.failure ?? plan.failure;
  const unreachable = failure?.kind === 'unreachable' || failure?.kind === 'refused';
  return {
    host: plan.host,
    ok: run?.ok ?? (plan.failure === null ? 1 : 0),
    changed: run?.changed ?? 0,
    unreachable: unreachable ? 1 : 0,
    failed: failure?.kind === 'failed' || (failure === null && plan.problems.length > 0) ? 1 : 0,
    skipped: Object.keys(plan.reasons).length,
    rescued: 0,
    ignored: 0,
  };
}
