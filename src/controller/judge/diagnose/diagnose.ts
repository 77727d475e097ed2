/**
 * Runs all diagnostic rules of `lvsctl doctor`. The findings are sorted along the path of a client request, from DNS to
 * the realserver's response. Does no I/O.
 */

import { grade, hasCode } from '../../../model/finding.ts';
import { FINDINGS, type FindingCode, STEPS } from '../../../model/finding-table.ts';
import { formatMerged, type MergedFinding, mergeFindings } from '../verify/merge-findings.ts';
import { diagnoseApplications } from './application-rules.ts';
import { diagnoseBlocks, diagnoseDrains, diagnoseListenerProbes, diagnoseSelfDrains } from './client-rules.ts';
import type { ClusterEvidence } from './diagnostic-data.ts';
import {
  diagnoseAddressConflicts,
  diagnoseAgents,
  diagnoseArp,
  diagnoseDns,
  diagnoseMissingVips,
} from './director-rules.ts';
import { diagnosePlans } from './plan-rules.ts';
import { diagnoseVitals } from './vital-rules.ts';

/** A finding as `doctor` prints it. The names of the fields are released. */
export interface Diagnosis {
  readonly code: FindingCode;
  readonly step: (typeof STEPS)[number];
  /** A `remark` is printed as a warning, and does not affect the exit code. */
  readonly severity: 'problem' | 'remark';
  readonly host: string | null;
  readonly service: string | null;
  /** The problem, its evidence, and its fix. */
  readonly what: string;
  readonly seen: string;
  readonly mend: readonly string[];
}

const RULES = [
  diagnoseDns,
  ({ verification }: ClusterEvidence) => verification,
  diagnoseMissingVips,
  diagnoseAddressConflicts,
  diagnoseArp,
  diagnoseAgents,
  diagnoseBlocks,
  diagnoseDrains,
  diagnoseSelfDrains,
  diagnosePlans,
  diagnoseVitals,
  diagnoseListenerProbes,
  diagnoseApplications,
];

/** @param service - the only service to report on; findings without a service are always included */
export function diagnose(evidence: ClusterEvidence, service: string | null): Diagnosis[] {
  const findings = RULES.flatMap((rule) => rule(evidence)).filter(
    (own) =>
      own.severity !== 'not-verified' &&
      grade(own, 'doctor') !== 'ignore' &&
      (service === null || (own.service ?? service) === service),
  );
  // A plan finds the same faults of a director as its agent, and knows the commands that fix them.
  const planned = new Set(
    evidence.hosts.flatMap(({ host, plan }) => plan.findings.map(({ code }) => `${code} ${host}`)),
  );
  const repeated = new Set(evidence.verification.filter(({ code, director }) => planned.has(`${code} ${director}`)));
  return mergeFindings(findings.filter((own) => !repeated.has(own)))
    .map(toDiagnosis)
    .toSorted((a, b) => STEPS.indexOf(a.step) - STEPS.indexOf(b.step));
}

function toDiagnosis(finding: MergedFinding): Diagnosis {
  const { code, director, service, realserver, cause, evidence, hints, directors } = finding;
  const host = realserver ?? director;
  const step = FINDINGS[code][1];
  const isSetting =
    step === 'host' && code.startsWith('host.') && !hasCode(finding, 'host.conntrack_full', 'host.small_mtu');
  const source = code.startsWith('path.') ? 'path verification through' : 'state of';
  return {
    code,
    step: isSetting && realserver !== null ? 'realserver' : step,
    severity: grade(finding, 'doctor') === 'stop' ? 'problem' : 'remark',
    host,
    service,
    what: cause !== undefined && hints.length > 0 ? `${host}: ${cause}` : formatMerged(finding),
    seen:
      evidence === undefined || code === 'state.realserver_down'
        ? `${source} ${directors.join(', ') || 'all directors'}`
        : evidence,
    mend: hints.length > 0 || realserver === null ? hints : [`lvsctl events --realserver ${realserver}`],
  };
}
