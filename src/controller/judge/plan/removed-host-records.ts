/**
 * Finds the hosts that have left the topology, and defines the file in which the directors list them. The running
 * configuration forgets a host as soon as the directors are updated, but the file keeps it until it is cleaned up.
 * Does no I/O.
 */

import { type Address, parseAddress } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import { MANAGED_PATHS } from '../../host/desired/managed-file.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';

export interface RemovedHostRecord {
  readonly name: string;
  readonly role: 'director' | 'realserver';
  /** The name that the cluster had when the host was removed. */
  readonly cluster: string;
  /** Whether an apply has tried to clean up the host, and has told the operator to do it. */
  readonly isLeftOver: boolean;
  readonly addresses: readonly Address[];
}

export type ClusterMember = Pick<RemovedHostRecord, 'name' | 'role' | 'addresses'>;

/** Lists the hosts of a configuration, directors first. A host that has both roles is listed twice. */
export function listMembers({ directors, realservers }: Config): ClusterMember[] {
  return [
    ...directors.map(({ name, dips }) => ({
      name,
      role: 'director' as const,
      addresses: dips.map(({ address }) => address),
    })),
    ...realservers.map(({ name, rips }) => ({ name, role: 'realserver' as const, addresses: rips })),
  ];
}

/** A machine keeps its name or one of its addresses, so a renamed host is not a removed one. */
export function findSameMachine(
  members: readonly ClusterMember[],
  { name, addresses }: Pick<ClusterMember, 'name' | 'addresses'>,
): ClusterMember[] {
  return members.filter((member) => member.name === name || member.addresses.some((own) => addresses.includes(own)));
}

/** Whether a former host still has its role. A realserver that became a director is updated like any other member. */
export function isStillMember(members: readonly ClusterMember[], host: ClusterMember): boolean {
  return findSameMachine(members, host).some(({ role }) => role === 'director' || host.role === 'realserver');
}

/**
 * Lists the hosts that the directors know but the topology does not. An unmanaged realserver needs no clean-up.
 * @param running - the configurations that the directors have
 */
export function findRemovedHosts(
  topology: Config,
  running: readonly Config[],
  directors: readonly HostFacts[],
): RemovedHostRecord[] {
  const members = listMembers(topology);
  const known = [
    ...running.flatMap((config) =>
      listMembers(config).map((member) => ({ ...member, cluster: config.cluster, isLeftOver: false })),
    ),
    ...readRemovedHosts(directors),
  ];
  // The names become SSH targets and shell words, so only valid records are used.
  const valid = known.flatMap((host) => parseRecord(formatRecord(host)));
  const unmanaged = running.flatMap(listUnmanagedRealservers);
  return keepFirstOfEachName(valid.filter((host) => !isStillMember(members, host) && !unmanaged.includes(host.name)));
}

export function readRemovedHosts(directors: readonly HostFacts[]): RemovedHostRecord[] {
  const lines = directors.flatMap(({ files }) => files[MANAGED_PATHS.removedHosts]?.content.split('\n') ?? []);
  return keepFirstOfEachName(lines.flatMap(parseRecord));
}

export function renderRemovedHosts(hosts: readonly RemovedHostRecord[]): string {
  return hosts.map((host) => `${formatRecord(host)}\n`).join('');
}

function formatRecord({ name, role, cluster, isLeftOver, addresses }: RemovedHostRecord): string {
  return [name, role, cluster, isLeftOver ? 'left-over' : 'pending', addresses.join(',')].join(' ');
}

/** Matches `NAME ROLE CLUSTER STATE ADDRESS,...`. A later release may add words at the end. */
const RECORD = /^([A-Za-z0-9][\w.-]*) (director|realserver) ([A-Za-z0-9][\w.-]*) (pending|left-over) (\S*)/;

function parseRecord(line: string): RemovedHostRecord[] {
  const [, name, role, cluster = '', state, addresses = ''] = RECORD.exec(line) ?? [];
  if (name === undefined) return [];
  return [
    {
      name,
      role: role === 'director' ? role : 'realserver',
      cluster,
      isLeftOver: state === 'left-over',
      addresses: addresses.split(',').flatMap((text) => parseAddress(text) ?? []),
    },
  ];
}

function keepFirstOfEachName(hosts: readonly RemovedHostRecord[]): RemovedHostRecord[] {
  return hosts.filter((host, index) => hosts.findIndex(({ name }) => name === host.name) === index);
}
