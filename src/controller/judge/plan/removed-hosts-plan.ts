/** Plans the clean-up of the hosts that have left the topology, and formats the warnings about them. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { ClusterIdentity } from '../../host/desired/desired-host.ts';
import { buildEmptyDesiredHost } from '../../host/operations/agent-removal.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import type { HostSnapshot, Target } from '../../reach/read-hosts.ts';
import type { HostConnection } from '../../transport/ssh/connection.ts';
import { type ClusterMember, findRemovedHosts, listMembers, type RemovedHostRecord } from './removed-host-records.ts';

export interface RemovedHost extends RemovedHostRecord {
  readonly target: Target;
  readonly command: string;
  /** Whether the configuration of a director still contains the host. */
  readonly isConfigured: boolean;
}

export interface RemovedHosts {
  readonly hosts: readonly RemovedHost[];
  /** All hosts of the topology, including those that the run does not select. */
  readonly members: readonly ClusterMember[];
}

/** What is known about the cluster before the change. */
export interface ClusterPast {
  /** The name that `--rename-from` gives. */
  readonly formerName: string | null;
  /** The configurations of the directors that do not run the topology. */
  readonly running: readonly Config[];
  readonly locate: HostLocator;
}

/** Returns how to reach a host that is not in the topology, and the command line that cleans it up. */
export type HostLocator = (host: Pick<ClusterMember, 'name' | 'addresses'>) => {
  readonly connection: HostConnection;
  readonly command: string;
};

export function planRemovedHosts(
  topology: Config,
  readings: readonly HostSnapshot[],
  identity: ClusterIdentity,
  { running, locate }: ClusterPast,
): RemovedHosts {
  const directors = readings.flatMap((reading) =>
    'facts' in reading && reading.target.wanted.director !== null ? [reading.facts] : [],
  );
  const configured = running.flatMap(listMembers).map(({ name }) => name);
  const hosts = findRemovedHosts(topology, running, directors).map((record): RemovedHost => {
    const { connection, command } = locate(record);
    const wanted = buildEmptyDesiredHost({
      host: record.name,
      cluster: topology.cluster,
      identity: { ...identity, formerName: record.cluster === topology.cluster ? null : record.cluster },
      director: null,
      ...(record.role === 'director' ? { wasDirector: true } : {}),
    });
    return { ...record, target: { wanted, connection }, command, isConfigured: configured.includes(record.name) };
  });
  return { hosts, members: listMembers(topology) };
}

export function listCleanUpChanges(removed: RemovedHosts | undefined): Change[] {
  return (removed?.hosts ?? [])
    .filter(({ isLeftOver }) => !isLeftOver)
    .map(({ name, role, command }) => ({
      sign: '~',
      what: `clean-up of ${role} ${name}`,
      why: `${role === 'director' ? 'after it has handed over its VIPs' : 'after its connections have ended'}; if it is unreachable, run later: ${command}`,
    }));
}

export function listLeftOverWarnings(removed: RemovedHosts | undefined): Finding[] {
  return (removed?.hosts ?? []).filter(({ isLeftOver }) => isLeftOver).map((host) => describeLeftOver(host, null));
}

/** @param cause - why this run could not clean up the host, or null if an earlier run tried */
export function describeLeftOver({ name, role, command }: RemovedHost, cause: string | null): Finding {
  const fact = `${role} ${name} is no longer in the topology, but is left over${cause === null ? '' : ` (${cause.replace(/\.$/, '')})`}`;
  const fix =
    role === 'director'
      ? `${name} must be wiped before it comes back, or its agent can claim the VIPs. Reinstall it, or start it without its link to the VIP network and run: ${command}`
      : `It may still have the VIPs, tunnels and routes of the cluster. To clean it up, run: ${command}`;
  return hostFinding(
    'host.left_over',
    fact,
    `${fix}\n  If ${name} no longer exists, add --partial to that command to end this warning.`,
  );
}
