/** Runs the rules of `doctor` on the hosts of directors, before one of them gets traffic. */

import { createFinding, type Finding, grade, hostFinding, nameHost } from '../../../model/finding.ts';
import { assessFilter } from '../../../model/firewall/assess-traffic.ts';
import {
  findBlockedTraffic,
  isNeededForMasquerading,
  listServicesNeeding,
} from '../../../model/firewall/director-faults.ts';
import { isRead } from '../../../model/status/director-view.ts';
import { describeSysctlDrift, findSysctlEffect } from '../../../model/sysctl-drift.ts';
import { buildDesiredHosts } from '../../host/desired/compute-desired-state.ts';
import { isTemporarilySet } from '../../host/operations/sysctls.ts';
import { readFacts } from '../../reach/read-hosts.ts';
import { readConfigFile } from '../../reach/running-config.ts';
import { findClockSkewProblems } from '../plan/clock-skew.ts';
import { inspectHost } from '../plan/plan.ts';
import { describeError } from '../verify/path-finding.ts';
import type { Verification } from '../verify/state-verification.ts';
import { type ClusterAccess, type VerificationOptions, verifyCluster } from '../verify/verify-cluster.ts';
import { diagnoseApplications } from './application-rules.ts';
import { readDiagnostics } from './read-host-diagnostics.ts';
import { diagnoseVitals } from './vital-rules.ts';

const TIMEOUT_MS = 20_000;

export async function surveyCluster(access: ClusterAccess, options?: VerificationOptions): Promise<Verification> {
  const { findings, views } = await verifyCluster(access, options);
  const read = views.filter(isRead).map(({ director }) => director);
  return { findings: [...findings, ...(await examineDirectors(access, read))], views };
}

/** Only a finding that stops a takeover has the severity `failure`. One that all the directors have is left out. */
export async function examineDirectors(access: ClusterAccess, directors: readonly string[]): Promise<Finding[]> {
  const results = await Promise.all(
    directors.map((director) =>
      readHost(access, director).catch((error: unknown) => {
        const message = `the host of ${director} was not examined: ${describeError(error)}`;
        return createFinding('host.diagnostics_not_read', { director }, message);
      }),
    ),
  );
  const hosts = results.filter((own) => 'read' in own);
  const evidence = { config: access.config, hosts };
  const found = [
    ...hosts.flatMap((own) => inspectDirector(own).map((finding) => nameHost({ director: own.host }, finding))),
    ...[...findClockSkewProblems(hosts.map(({ read }) => read))].map(([director, own]) => nameHost({ director }, own)),
    ...diagnoseVitals(evidence),
    ...diagnoseApplications(evidence),
  ].filter((finding) => grade(finding, 'takeover') !== 'ignore');
  const unshared = [...Map.groupBy(found, ({ code, service }) => `${code} ${service}`).values()].filter(
    (same) => new Set(same.map(({ director }) => director)).size < directors.length,
  );
  return [
    ...results.flatMap((own) => ('read' in own ? own.unverified : own)),
    ...unshared
      .flat()
      .map((own): Finding => ({ ...own, severity: grade(own, 'takeover') === 'stop' ? 'failure' : 'warning' })),
  ];
}

/** A director is judged by the configuration that it runs, because the topology may have changes that are not applied. */
async function readHost({ connections, signal }: ClusterAccess, host: string) {
  const connection = connections.get(host);
  if (connection === undefined) throw new Error('lvsctl is not connected to it');
  const options = { timeoutMs: TIMEOUT_MS, ...(signal && { signal }) };
  const { config } = await readConfigFile(connection, options);
  const [wanted] = config ? buildDesiredHosts(config, [host]) : [];
  if (config === undefined || wanted === undefined) throw new Error('its configuration cannot be read');
  const snapshot = await readFacts({ wanted, connection: connection.host }, connection, null, options);
  const { value: vitals, unverified } = await readDiagnostics(wanted, connection);
  return { host, wanted, config, unverified, read: { ...snapshot, vitals } };
}

/** The agent finds the same faults, but it may be older or not have looked yet. */
function inspectDirector({ wanted, config, read: { facts } }: Awaited<ReturnType<typeof readHost>>): Finding[] {
  const filters = config.firewall === 'ignore' ? [] : facts.firewall.filters;
  const sysctls = Object.entries(wanted.sysctls).flatMap(([key, value]) => {
    const actual = facts.sysctls[key] ?? value;
    if (actual === value || isTemporarilySet(facts.agent?.state?.lent?.[key], value, actual)) return [];
    const cause = describeSysctlDrift(key, actual, value, findSysctlEffect(key, value));
    return [...listServicesNeeding(config, key), ...(isNeededForMasquerading(config, key) ? [null] : [])].map(
      (service) => hostFinding('host.sysctl_stops_traffic', cause, 'run lvsctl apply', { service }),
    );
  });
  return [
    ...filters.flatMap((filter) => findBlockedTraffic(config, filter, assessFilter(filter, wanted.inbound, facts))),
    ...sysctls,
    ...inspectHost(wanted, facts, config.firewall === 'ignore' ? 'ignore' : 'manage'),
  ];
}
