/** Implements the playbook module `failover`, which behaves like `lvsctl failover`. */

import { listLeasedVips } from '../../../../model/status/announcements.ts';
import { findReadState, listReadStates } from '../../../../model/status/director-view.ts';
import type { ClusterAccess } from '../../../judge/verify/verify-cluster.ts';
import { openCluster } from '../../../load/load-cluster.ts';
import type { FailoverTaskOptions } from '../../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../../playbook/definition/module-result.ts';
import { type DirectorPool, withDirectorPool } from '../../../reach/director-pool.ts';
import { listParts } from '../../../steps/failover/batch-moves.ts';
import type { FailoverMove } from '../../../steps/failover/failover-move.ts';
import { planFailover, requireAllDirectors } from '../../../steps/failover/failover-plan.ts';
import { requireFitTargets, verifyFailover } from '../../../steps/failover/verify-failover.ts';
import { moveRolesAway, selectNextRoles } from '../../../steps/take-out/move-roles-away.ts';
import { createClusterAccess } from '../../context/cluster-access.ts';
import { lockDirectors } from '../../context/lock-failure.ts';
import { createLockHolder } from '../../context/operator-identity-and-prompt.ts';
import { describeFailures } from '../../context/verification.ts';
import { createFailedResult, createRefusal, type TrafficContext } from './drain-and-health-modules.ts';

/** With `back`, the instances move to their preferred directors instead of away from this one. */
export async function failoverFrom(
  context: TrafficContext,
  director: string,
  request: FailoverTaskOptions,
): Promise<ModuleResult> {
  const { watch } = context;
  await watch.settle();
  return watch.objection === null
    ? moveRoles(context, director, request)
    : createRefusal(`no VIP was moved: ${watch.objection}`);
}

/** Moves all MASTER roles away from a director that has failed. */
export function evacuate(context: TrafficContext, director: string): Promise<ModuleResult> {
  const request = { instance: null, to: null, back: false, force: false, check: false, waitMs: EVACUATION_WAIT_MS };
  return moveRoles(context, director, request);
}

/** How long to wait for connections to be synced to the successor, as in `maintain`. */
const EVACUATION_WAIT_MS = 120_000;

async function moveRoles(
  context: TrafficContext,
  director: string,
  request: FailoverTaskOptions,
): Promise<ModuleResult> {
  const { options, signal } = context;
  const cluster = await openCluster(options, { needsSecrets: false });
  return withDirectorPool(cluster, async (pool) => {
    const [missing] = pool.unconnected;
    if (missing) return createFailedResult(`failover requires all directors to be reachable: ${missing.message}`);
    if (!request.check)
      await lockDirectors(pool, createLockHolder(`failover of ${cluster.config.cluster}`), { signal });
    if (!request.check && !request.back) context.watch.onTakeOut(director, listReadStates(await pool.poll()));
    const withAccess = createClusterAccess(cluster, async () => pool.connections, signal);
    return withAccess(request.check ? [] : null, (access) => handOverAll(context, access, pool, director, request));
  });
}

async function handOverAll(
  context: TrafficContext,
  access: ClusterAccess,
  pool: DirectorPool,
  director: string,
  request: FailoverTaskOptions,
): Promise<ModuleResult> {
  const { config } = access;
  const { instance, to, back, force, waitMs } = request;
  const moved: string[] = [];
  let views = await pool.poll();
  const state = findReadState(views, director);
  if (!back && instance === null && state !== null && listLeasedVips(state).length > 0)
    return createFailedResult(
      `${director} announces VIPs by BGP, which a failover does not move; use lvsctl maintain ${director} --playbook, or run lvsctl withdraw ${director} first`,
    );
  const planNext = async (): Promise<FailoverMove | undefined> => {
    views = await pool.poll();
    requireAllDirectors(views);
    const roles = back ? instance : selectNextRoles(views, director, ({ name }) => name === (instance ?? name));
    const [move] = roles?.length === 0 ? [] : planFailover(config, views, { instance: roles, to, back, force }).moves;
    if (move === undefined) return undefined;
    moved.push(...listParts(move).map(({ instances }) => `${instances.join(' and ')}: ${move.from} → ${move.to}`));
    if (request.check) return undefined;
    for (const warning of force ? [] : await requireFitTargets(access, views, [move])) context.note(warning);
    return move;
  };
  const onMoved = async (move: FailoverMove): Promise<string | null> => {
    const report = await verifyFailover(access, views, [move]);
    return report.passed ? null : `${move.to} is MASTER now, but ${describeFailures(report)}`;
  };
  const { doing, note: warn, stopping } = context;
  const problem = await moveRolesAway({
    config,
    force,
    waitMs,
    doing,
    warn,
    stopping,
    agents: () => pool.agents(),
    planNext,
    onMoved,
  });
  return problem === null ? { changed: moved.length > 0, moved } : createFailedResult(problem.why);
}
