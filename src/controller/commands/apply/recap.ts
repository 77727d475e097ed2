/** Builds a host's PLAY RECAP line from its plan and its apply result. */

import type { HostRun } from '../../cluster/apply/run.ts';
import type { HostPlan } from '../../cluster/plan/plan.ts';
import type { HostRecap } from '../../output/recap.ts';

/**
 * `ok` counts fact gathering and every successful operation, changed or not. `skipped` counts operations that were not
 * needed.
 */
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
