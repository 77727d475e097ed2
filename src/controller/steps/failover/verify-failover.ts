/** The verification before and after a planned failover. */

import type { Finding, VerificationReport } from '../../../model/finding.ts';
import { type DirectorView, listReadStates } from '../../../model/status/director-view.ts';
import { examineDirectors } from '../../judge/diagnose/examine-directors.ts';
import { formatMerged, mergeFindings } from '../../judge/verify/merge-findings.ts';
import { findTargetObjections, listMovingServices } from '../../judge/verify/target-objections.ts';
import { type ClusterAccess, verifyClusterPaths, verifyOutcome } from '../../judge/verify/verify-cluster.ts';
import type { FailoverMove } from './failover-move.ts';
import { UnfitTargetError } from './failover-plan.ts';

/**
 * Examines both directors of each move, and tests the paths through them. The plan has already judged their states.
 * @returns the warnings about the targets
 * @throws UnfitTargetError if the target has a fault that the MASTER does not have
 */
export async function requireFitTargets(
  access: ClusterAccess,
  views: readonly DirectorView[],
  moves: readonly FailoverMove[],
): Promise<string[]> {
  const findings = await verifyClusterPaths(
    access,
    selectPaths(access, moves, ({ from, to }) => [from, to]),
  );
  const warnings: Finding[] = [];
  for (const [, same] of Map.groupBy(moves, ({ from, to }) => `${from} ${to}`)) {
    const faults = await examineDirectors(access, [...new Set(same.flatMap(({ from, to }) => [from, to]))]);
    for (const move of same) {
      const services = listMovingServices(access.config, move);
      const own = faults.filter(
        ({ director, service }) => director === move.to && (service === null || services.includes(service)),
      );
      const objections = [
        ...own.filter(({ severity }) => severity === 'failure'),
        ...findTargetObjections(access.config, move, { findings, views }),
      ];
      if (objections.length > 0) throw new UnfitTargetError(move, objections);
      warnings.push(...own);
    }
  }
  return mergeFindings(warnings).map(formatMerged);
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
