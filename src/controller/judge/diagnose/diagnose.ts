/**
 * Runs all diagnostic rules of `lvsctl doctor`. The findings are sorted along the path of a client request, from DNS to
 * the realserver's response. Does no I/O.
 */

import { diagnoseApplications } from './application-rules.ts';
import { diagnoseBlocks } from './block-rules.ts';
import type { ClusterEvidence } from './diagnostic-data.ts';
import {
  diagnoseAddressConflicts,
  diagnoseAgents,
  diagnoseArp,
  diagnoseDns,
  diagnoseMissingVips,
} from './director-rules.ts';
import { type Finding, sortFindings } from './finding.ts';
import { diagnoseHosts } from './host-rules.ts';
import { diagnoseDrains, diagnoseListenerProbes } from './realserver-rules.ts';
import { diagnoseVerification } from './verification-rules.ts';

const RULES = [
  diagnoseDns,
  diagnoseVerification,
  diagnoseMissingVips,
  diagnoseAddressConflicts,
  diagnoseArp,
  diagnoseAgents,
  diagnoseBlocks,
  diagnoseDrains,
  diagnoseHosts,
  diagnoseListenerProbes,
  diagnoseApplications,
];

/**
 * Runs all diagnostic rules and returns the sorted findings.
 * @param service - the service to report on, or null for all services; findings that are not specific to a service are
 * always included
 */
export function diagnose(evidence: ClusterEvidence, service: string | null): Finding[] {
  const found = sortFindings(RULES.flatMap((rule) => rule(evidence)));
  return found.filter((finding) => service === null || finding.service === null || finding.service === service);
}
