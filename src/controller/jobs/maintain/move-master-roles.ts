/** Prepares a director for maintenance by moving its MASTER roles to other directors. */

import type { Config } from '../../../model/config/config.ts';
import { hasCode } from '../../../model/finding.ts';
import { RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import { verifyState } from '../../judge/verify/state-verification.ts';
import type { PollClock } from '../../reach/poll-clock.ts';
import type { FailoverMove } from '../../steps/failover/failover-move.ts';
import { FailoverRefusedError, planFailover } from '../../steps/failover/failover-plan.ts';
import { findExternalVipRisks } from '../../steps/take-out/external-vip-holders.ts';
import { moveRolesAway, selectNextRoles } from '../../steps/take-out/move-roles-away.ts';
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
  const prefix = `cannot take ${director} out of service: `;
  try {
    const problem = await moveRolesAway({
      ...options,
      agents: () => options.connections.agents(),
      planNext: () => planNextMove(options),
      onMoved: (move) => void options.onMoved(move),
      waitMs: CONNECTION_SYNC_TIMEOUT_MS,
      resyncWaitMs: options.resyncTimeoutMs ?? RESYNC_LIMIT_MS,
    });
    if (problem !== null) return stopping() ? problem : { ...problem, why: prefix + problem.why };
  } catch (error) {
    if (!(error instanceof FailoverRefusedError)) throw error;
    return { why: error.message, hints: error.hints };
  }
  // The MASTER may be another director or an unmanaged peer.
  const orphan = verifyState(config, await fetchAllViews(options)).find((own) =>
    hasCode(own, 'state.no_master', 'state.master_unknown'),
  );
  return orphan === undefined ? null : { why: prefix + orphan.message, hints: [] };
}

async function planNextMove(options: EvacuationOptions): Promise<FailoverMove | undefined> {
  const { config, director, verifier } = options;
  const views = await fetchAllViews(options);
  const roles = selectNextRoles(views, director);
  if (roles.length === 0) return undefined;
  const [move] = planFailover(config, views, { instance: roles, to: null, back: false }).moves;
  if (move === undefined) throw new FailoverRefusedError(`cannot move ${roles.join(', ')} away from ${director}`, []);
  const problem = summarizeFailures(await verifier.verifyDirector(move.to));
  if (problem !== null)
    throw new FailoverRefusedError(`${move.to} cannot take over from ${director}: ${problem.why}`, problem.hints);
  return move;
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

/** Whether there is another director, or unmanaged peers that can hold every VIP. */
function hasSuccessor({ instances, directors, externalVips = [], bgp }: Config): boolean {
  if (directors.length > 1) return true;
  const hasOtherVips = bgp !== undefined || externalVips.length > 0 || directors.some(({ vips }) => vips.length > 0);
  return !hasOtherVips && instances.length > 0 && instances.every(({ foreignPeers }) => foreignPeers.length > 0);
}
