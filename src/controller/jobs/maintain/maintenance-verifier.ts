/** Uses the cluster verification to decide whether a host may return to service after maintenance. */

import { type Finding, hasCode, type VerificationReport } from '../../../model/finding.ts';
import { surveyCluster } from '../../judge/diagnose/examine-directors.ts';
import { formatMerged, mergeFindings } from '../../judge/verify/merge-findings.ts';
import { isUnanswered } from '../../judge/verify/verdict.ts';
import { type ClusterAccess, verifyClusterPaths, verifyOutcome } from '../../judge/verify/verify-cluster.ts';
import type { DrainTarget } from '../../steps/drain/drain-plan.ts';

export interface MaintenanceVerifier {
  /** Tests the paths to a drained realserver through every director. */
  verifyRealserver(target: DrainTarget): Promise<readonly Finding[]>;
  /** Returns the failures that would affect clients if this director were MASTER. */
  verifyDirector(director: string): Promise<readonly Finding[]>;
  /** Returns the findings of all directors, whether they serve clients or not. */
  listFindings(): Promise<readonly Finding[]>;
  verifyCluster(): Promise<VerificationReport>;
}

/**
 * Runs `work` with connections to the directors and to realservers.
 * @param realservers - null for all realservers
 */
export type WithAccess = <Result>(
  realservers: readonly string[] | null,
  work: (access: ClusterAccess) => Promise<Result>,
) => Promise<Result>;

export function createMaintenanceVerifier(withAccess: WithAccess): MaintenanceVerifier {
  const listFindings = () => withAccess(null, async (access) => (await surveyCluster(access)).findings);
  return {
    listFindings,
    verifyRealserver: (target) => withAccess([target.realserver], (access) => verifyDrainedRealserver(access, target)),
    verifyDirector: async (director) => findOwnFailures(await listFindings(), director),
    verifyCluster: () =>
      withAccess(null, (access) =>
        verifyOutcome(access, {}, { required: access.config.directors.map(({ name }) => name) }),
      ),
  };
}

/** Tests the paths to a realserver through every director. A failure that concerns no realserver is left out. */
export async function verifyDrainedRealserver(
  access: ClusterAccess,
  { realserver, services }: DrainTarget,
): Promise<Finding[]> {
  const directors = access.config.directors.map(({ name }) => name);
  const findings = await verifyClusterPaths(access, { directors, services, realservers: [realserver] });
  return findings.filter((finding) => finding.severity !== 'failure' || finding.realserver === realserver);
}

/**
 * A service failure that another director has too is left out, because this one is not its cause. So is a VIP that no
 * director announces, which the return of this one would repair.
 */
export function findOwnFailures(findings: readonly Finding[], director: string): Finding[] {
  const failures = findings.filter((finding) => hasNotPassed(finding) && !hasCode(finding, 'state.not_announced'));
  const isShared = ({ code, service, realserver }: Finding): boolean =>
    service !== null &&
    failures.some(
      (other) =>
        other.director !== director &&
        other.code === code &&
        other.service === service &&
        other.realserver === realserver,
    );
  return failures.filter((finding) => (finding.director ?? director) === director && !isShared(finding));
}

function hasNotPassed(finding: Finding): boolean {
  return finding.severity === 'failure' || isUnanswered(finding);
}

export interface HostProblem {
  readonly why: string;
  readonly hints: readonly string[];
}

/** Describes the failed and the unanswered tests among the findings, or returns null if there are none. */
export function summarizeFailures(findings: readonly Finding[]): HostProblem | null {
  const failures = mergeFindings(findings.filter(hasNotPassed));
  if (failures.length === 0) return null;
  return {
    why: failures.map(formatMerged).join('; '),
    hints: [...new Set(failures.flatMap(({ hints }) => hints))],
  };
}
