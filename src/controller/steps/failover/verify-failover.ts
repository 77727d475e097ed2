/** The verification before and after a planned failover. */

import type { VerificationReport } from '../../../model/finding.ts';
import { type DirectorView, listReadStates } from '../../../model/status/director-view.ts';
import { findTargetObjections, listMovingServices } from '../../judge/verify/target-objections.ts';
import { type ClusterAccess, verifyClusterPaths, verifyOutcome } from '../../judge/verify/verify-cluster.ts';
import type { FailoverMove } from './failover-move.ts';
import { UnfitTargetError } from './failover-plan.ts';

/**
 * Tests the paths through both directors of each move. The plan has already judged their states.
 * @throws UnfitTargetError if a path works through the MASTER but not through the target
 */
export async function requireWorkingPaths(
  access: ClusterAccess,
  views: readonly DirectorView[],
  moves: readonly FailoverMove[],
): Promise<void> {
  const findings = await verifyClusterPaths(
    access,
    selectPaths(access, moves, ({ from, to }) => [from, to]),
  );
  for (const move of moves) {
    const objections = findTargetObjections(access.config, move, { findings, views });
    if (objections.length > 0) throw new UnfitTargetError(move, objections);
  }
}

/** Verifies the state of the cluster, and the paths through the new MASTERs. */
export function verifyFailover(
  access: ClusterAccess,
  viewsBefore: readonly DirectorView[],
  moves: readonly FailoverMove[],
): Promise<VerificationReport> {
  // An instance that was already on the right director has no move.
  const masters = listReadStates(viewsBefore).flatMap(({ director, vrrp }) =>
    vrrp.instances
      .filter(({ state }) => state === 'MASTER')
      .map(({ name }) => moves.find(({ instances }) => instances.includes(name))?.to ?? director),
  );
  return verifyOutcome(
    access,
    { paths: selectPaths(access, moves, ({ to }) => [to]) },
    { viewsBefore, required: [...masters, ...moves.map(({ to }) => to)] },
  );
}

function selectPaths(
  { config }: ClusterAccess,
  moves: readonly FailoverMove[],
  getDirectors: (move: FailoverMove) => string[],
) {
  const services = [...new Set(moves.flatMap((move) => listMovingServices(config, move)))];
  return { services, directors: services.length === 0 ? [] : [...new Set(moves.flatMap(getDirectors))] };
}
