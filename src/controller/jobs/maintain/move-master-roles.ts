/** Prepares a director for maintenance by moving its MASTER roles to other directors. */

import type { Config } from '../../../model/config/config.ts';
import { hasCode } from '../../../model/finding.ts';
import { type DirectorView, findReadState } from '../../../model/status/director-view.ts';
import { RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import { verifyState } from '../../judge/verify/state-verification.ts';
import type { PollClock } from '../../reach/poll-clock.ts';
import { formatConnectionCount } from '../../steps/drain/drain-messages.ts';
import { selectNextInstances } from '../../steps/failover/batch-moves.ts';
import type { FailoverMove } from '../../steps/failover/failover-move.ts';
import { FailoverRefusedError, planFailover } from '../../steps/failover/failover-plan.ts';
import {
  type Counts,
  describeReturnedRole,
  describeUncounted,
  describeUnfinished,
  type HandOverResult,
  listCaveats,
  RETURNED_HINT,
} from '../../steps/failover/hand-over-result.ts';
import { handOverWithTest } from '../../steps/failover/tested-hand-over.ts';
import { findExternalVipRisks } from '../../steps/take-out/external-vip-holders.ts';
import { type DirectorConnections, fetchAllStates, fetchAllViews } from './director-connections.ts';
import { type HostProblem, type MaintenanceVerifier, summarizeFailures } from './maintenance-verifier.ts';

/** How long to wait for connections to be synced to the successor. */
const CONNECTION_SYNC_TIMEOUT_MS = 120_000;

export interface EvacuationOptions {
  readonly config: Config;
  readonly connections: DirectorConnections;
  readonly verifier: MaintenanceVerifier;
  readonly director: string;
  /** Skips the test of the successor's notify commands. */
  readonly force: boolean;
  /** How long to wait for the successor's resync. null uses the agent's own limit. */
  readonly resyncTimeoutMs: number | null;
  readonly doing: (host: string, what: string) => void;
  readonly warn: (message: string) => void;
  /** Called for each move that has taken place. */
  readonly onMoved: (move: FailoverMove) => void;
  readonly stopping: () => boolean;
  readonly time: PollClock;
}

/**
 * Moves all MASTER roles of a director to other directors.
 * @returns null once the director is no MASTER; otherwise the reason why it must stay in service, with hints for
 * the operator
 */
export async function evacuateDirector(options: EvacuationOptions): Promise<HostProblem | null> {
  const { config, director, stopping } = options;
  if (!hasSuccessor(config))
    return { why: `${director} is the only director, so maintenance would cause an outage`, hints: [] };
  const blocker = await checkExternalVips(options);
  if (blocker !== null) return blocker;
  const moved = new Set<string>();
  while (!stopping()) {
    const views = await fetchAllViews(options);
    const roles = selectNextInstances(listMasterInstances(views, director));
    if (roles.length === 0) return findInstanceWithoutMaster(config, views, director);
    const problem = await moveNextRoles(options, views, roles, moved);
    if (problem !== null) return problem;
  }
  return { why: 'interrupted', hints: [] };
}

/** @param moved - the instances that have been moved before; this function adds to it */
async function moveNextRoles(
  options: EvacuationOptions,
  views: readonly DirectorView[],
  roles: readonly string[],
  moved: Set<string>,
): Promise<HostProblem | null> {
  try {
    const [move] = planFailover(options.config, views, { instance: roles, to: null, back: false }).moves;
    if (move === undefined) return { why: `cannot move ${roles.join(', ')} away from ${options.director}`, hints: [] };
    if (move.instances.some((name) => moved.has(name))) return { why: describeReturnedRole(move), hints: [] };
    for (const name of move.instances) moved.add(name);
    return await moveRole(options, move);
  } catch (error) {
    if (!(error instanceof FailoverRefusedError)) throw error;
    return { why: error.message, hints: error.hints };
  }
}

async function checkExternalVips(options: EvacuationOptions): Promise<HostProblem | null> {
  const { config, director } = options;
  if (config.externalVips === undefined) return null;
  const { objections, warnings } = findExternalVipRisks(config, await fetchAllStates(options), director);
  if (objections.length > 0)
    return { why: objections.join('; '), hints: ['then run the same lvsctl maintain again to continue'] };
  for (const warning of warnings) options.warn(warning);
  return null;
}

async function moveRole(options: EvacuationOptions, move: FailoverMove): Promise<HostProblem | null> {
  const { config, connections, verifier, director } = options;
  const problem = summarizeFailures(await verifier.verifyDirector(move.to));
  if (problem !== null) return { ...problem, why: `${move.to} cannot take over from ${director}: ${problem.why}` };
  const result = await handOverWithTest({
    config,
    force: options.force,
    move,
    directors: connections.agents(),
    time: options.time,
    doing: options.doing,
    warn: options.warn,
    stopping: options.stopping,
    waitMs: CONNECTION_SYNC_TIMEOUT_MS,
    resyncWaitMs: options.resyncTimeoutMs ?? RESYNC_LIMIT_MS,
    mayLose: async () => false,
  });
  if (result.outcome === 'done') {
    options.onMoved(move);
    for (const warning of [...listCaveats(move, result), ...describeCounting(move, result)]) options.warn(warning);
  }
  const why = describeIncompleteHandOver(move, result);
  const hint =
    result.outcome === 'returned'
      ? RETURNED_HINT
      : `lvsctl failover ${move.parts ? `--to ${move.to}` : move.instances[0]}`;
  return why === null ? null : { why: `cannot take ${director} out of service: ${why}`, hints: [hint] };
}

function describeCounting(move: FailoverMove, { uncounted, estimated }: Counts): string[] {
  if (uncounted) return [describeUncounted(move)];
  const estimate = `the connections of ${move.from} could not be listed, so only the counters show what ${move.to} knows`;
  return estimated ? [estimate] : [];
}

function describeIncompleteHandOver(move: FailoverMove, result: HandOverResult): string | null {
  if ('message' in result) return result.message;
  if (result.outcome === 'refused')
    return `a failover would lose ${formatConnectionCount(result.lost, result.estimated)} (NAT)`;
  return describeUnfinished(move, result);
}

function listMasterInstances(views: readonly DirectorView[], director: string): string[] {
  const instances = findReadState(views, director)?.vrrp.instances ?? [];
  return instances.filter(({ state }) => state === 'MASTER').map(({ name }) => name);
}

/** The MASTER may be another director or an unmanaged peer. */
function findInstanceWithoutMaster(
  config: Config,
  views: readonly DirectorView[],
  director: string,
): HostProblem | null {
  const orphan = verifyState(config, views).find((finding) =>
    hasCode(finding, 'state.no_master', 'state.master_unknown'),
  );
  return orphan === undefined ? null : { why: `cannot take ${director} out of service: ${orphan.message}`, hints: [] };
}

/** Whether there is another director, or unmanaged peers that can hold every VIP. */
function hasSuccessor({ instances, directors, externalVips = [], bgp }: Config): boolean {
  if (directors.length > 1) return true;
  const hasOtherVips = bgp !== undefined || externalVips.length > 0 || directors.some(({ vips }) => vips.length > 0);
  return !hasOtherVips && instances.length > 0 && instances.every(({ foreignPeers }) => foreignPeers.length > 0);
}
