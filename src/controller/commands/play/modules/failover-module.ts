/** Implements the playbook module `failover`, which behaves like `lvsctl failover`. */

import type { Config } from '../../../../model/config/config.ts';
import { listLeasedVips } from '../../../../model/status/announcements.ts';
import { type DirectorView, findReadState, isRead, listReadStates } from '../../../../model/status/director-view.ts';
import type { ClusterAccess } from '../../../judge/verify/verify-cluster.ts';
import { openCluster } from '../../../load/load-cluster.ts';
import type { FailoverTaskOptions } from '../../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../../playbook/definition/module-result.ts';
import { type DirectorPool, withDirectorPool } from '../../../reach/director-pool.ts';
import { formatConnectionCount } from '../../../steps/drain/drain-messages.ts';
import { listParts, selectNextInstances } from '../../../steps/failover/batch-moves.ts';
import type { FailoverMove } from '../../../steps/failover/failover-move.ts';
import { planFailover, requireAllDirectors } from '../../../steps/failover/failover-plan.ts';
import { describeReturnedRole, describeUnfinished, listCaveats } from '../../../steps/failover/hand-over-result.ts';
import { handOverWithTest } from '../../../steps/failover/tested-hand-over.ts';
import { requireFitTargets, verifyFailover } from '../../../steps/failover/verify-failover.ts';
import { createClusterAccess } from '../../context/cluster-access.ts';
import { lockDirectors } from '../../context/lock-failure.ts';
import { createLockHolder } from '../../context/operator-identity-and-prompt.ts';
import { describeFailures } from '../../context/verification.ts';
import { createFailedResult, createRefusal, type TrafficContext } from './drain-and-health-modules.ts';

/**
 * Moves the MASTER role of VRRP instances away from the director. If the request names an instance, only that instance
 * is moved. With the option `back`, instances are moved to their preferred directors instead.
 */
export async function failoverFrom(
  context: TrafficContext,
  director: string,
  request: FailoverTaskOptions,
): Promise<ModuleResult> {
  const { watch } = context;
  await watch.settle();
  return watch.objection === null
    ? moveRoles(context, director, request)
    : createRefusal(`no role was moved: ${watch.objection}`);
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
  const done: string[] = [];
  while (!context.stopping()) {
    const views = await pool.poll();
    requireAllDirectors(views);
    if (!request.back && request.instance === null && isAnnouncing(views, director))
      return createFailedResult(
        `${director} announces VIPs by BGP, which a failover does not move; use lvsctl maintain ${director} --playbook, or run lvsctl withdraw ${director} first`,
      );
    const move = planNextMove(config, views, director, request);
    if (move === undefined) break;
    const parts = listParts(move).map(({ instances }) => `${instances.join(' and ')}: ${move.from} → ${move.to}`);
    if (parts.some((part) => done.includes(part))) return createFailedResult(describeReturnedRole(move));
    done.push(...parts);
    if (request.check) break;
    const problem = await withVerification(access, views, move, request.force, () =>
      handOverRole(context, config, pool, move, request),
    );
    if (problem !== null) return createFailedResult(problem);
  }
  return { changed: done.length > 0, moved: done };
}

function planNextMove(
  config: Config,
  views: readonly DirectorView[],
  director: string,
  request: FailoverTaskOptions,
): FailoverMove | undefined {
  const { to, back, force } = request;
  const instance = back ? request.instance : listNextInstances(views, director, request.instance);
  return instance?.length === 0 ? undefined : planFailover(config, views, { instance, to, back, force }).moves[0];
}

function isAnnouncing(views: readonly DirectorView[], name: string): boolean {
  return views.filter(isRead).some(({ director, state }) => director === name && listLeasedVips(state).length > 0);
}

/**
 * Tests the target of a move, runs the move, and verifies the cluster.
 * @returns an error message, or null on success
 */
async function withVerification(
  access: ClusterAccess,
  views: readonly DirectorView[],
  move: FailoverMove,
  force: boolean,
  moveRole: () => Promise<string | null>,
): Promise<string | null> {
  if (!force) await requireFitTargets(access, views, [move]);
  const problem = await moveRole();
  if (problem !== null) return problem;
  const report = await verifyFailover(access, views, [move]);
  return report.passed ? null : `${move.to} is MASTER now, but ${describeFailures(report)}`;
}

/**
 * Moves one MASTER role to another director.
 * @returns an error message, or null on success
 */
async function handOverRole(
  { doing, note, stopping }: TrafficContext,
  config: Config,
  pool: DirectorPool,
  move: FailoverMove,
  { waitMs, force }: FailoverTaskOptions,
): Promise<string | null> {
  const result = await handOverWithTest({
    config,
    force,
    move,
    directors: pool.agents(),
    waitMs,
    doing,
    warn: note,
    stopping,
    mayLose: async () => false,
  });
  if ('message' in result) return result.message;
  if (result.outcome === 'refused')
    return `failover refused: ${formatConnectionCount(result.lost, result.estimated)} would be lost (NAT)`;
  for (const caveat of listCaveats(move, result)) note(caveat);
  return describeUnfinished(move, result);
}

/** Returns the VRRP instances whose MASTER role must be moved away from the director next. */
function listNextInstances(views: readonly DirectorView[], director: string, wanted: string | null): readonly string[] {
  const instances = findReadState(views, director)?.vrrp.instances ?? [];
  const masters = instances.filter(({ name, state }) => state === 'MASTER' && (wanted === null || name === wanted));
  return selectNextInstances(masters.map(({ name }) => name));
}
