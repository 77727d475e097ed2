/** Selects the hosts for `lvsctl destroy`, including those that have left the topology. */

import { buildEmptyDesiredHost } from '../host/operations/agent-removal.ts';
import { indexHostsByGroup, matchHosts } from '../inventory/host-pattern.ts';
import { collectAgentStates } from '../judge/plan/cluster-snapshot.ts';
import { readRemovedHosts } from '../judge/plan/removed-host-records.ts';
import { writeRemovedHosts } from '../judge/plan/removed-hosts-store.ts';
import { type LoadedCluster, parseLimit, type RefreshableSnapshot } from '../load/load-cluster.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { type HostSnapshot, readHosts, type Target } from '../reach/read-hosts.ts';
import { hasDrainingDestination } from '../steps/take-out/hosts-in-use.ts';

/**
 * Returns the plain names in --limit that the topology does not know. Only the directors can tell whether they are
 * removed hosts or typos.
 * @throws Failure (bad input) if --limit is invalid in any other way
 */
export async function findOutsideNames({ config, hosts }: LoadedCluster, limit: string | undefined): Promise<string[]> {
  if (limit === undefined) return [];
  const found = matchHosts(limit, indexHostsByGroup(hosts), new Map([['failed', []]]));
  const names = 'problems' in found ? found.problems.map(({ part }) => part).filter((part) => NAME.test(part)) : [];
  await parseLimit(config.cluster, [...hosts, ...names.map(toUngroupedHost)], limit);
  return names;
}

const NAME = /^[A-Za-z0-9][\w.-]*$/;

function toUngroupedHost(name: string) {
  return { name, groups: [] };
}

export interface DestroySelection {
  /** Tests whether --limit selects a host. null means all hosts. */
  readonly isSelected: LoadedCluster['isSelected'] | null;
  /** The selected hosts that are not in the topology. */
  readonly outside: readonly HostSnapshot[];
}

/**
 * Resolves --limit, and reads the selected hosts that are not in the topology. Without --limit, these are all hosts
 * that the directors list as removed.
 * @throws Failure (bad input) for an unknown name, or Failure (policy) if the directors still use a removed host
 */
export async function selectHosts(
  cluster: LoadedCluster,
  snapshot: RefreshableSnapshot,
  limit: string | undefined,
  outsideNames: readonly string[],
): Promise<DestroySelection> {
  const read = (targets: readonly Target[]) =>
    readHosts(targets, { connect: cluster.connect, release: Promise.resolve(null) });
  const removed = snapshot.shared.removed?.hosts ?? [];
  if (limit === undefined) return { isSelected: null, outside: await read(removed.map(({ target }) => target)) };
  const targets = outsideNames.flatMap(
    (name) => removed.find((host) => host.name === name)?.target ?? findInventoryTarget(cluster, snapshot, name),
  );
  const known = [...cluster.hosts, ...targets.map(({ wanted }) => toUngroupedHost(wanted.host))];
  const isSelected = await parseLimit(cluster.config.cluster, known, limit);
  const selected = targets.filter(({ wanted }) => isSelected(wanted.host));
  requireUnused(snapshot, selected);
  return { isSelected, outside: await read(selected) };
}

/** Finds a host that the directors do not list as removed, such as one that left under release 0.1.0. */
function findInventoryTarget(cluster: LoadedCluster, { hostSnapshots }: RefreshableSnapshot, host: string): Target[] {
  const member = hostSnapshots[0]?.target.wanted;
  if (member === undefined || !cluster.inventoryNames.includes(host)) return [];
  const wanted = buildEmptyDesiredHost({ ...member, host, wasDirector: true });
  return [{ wanted, connection: cluster.locate({ name: host, addresses: [] }).connection }];
}

function requireUnused({ shared, hostSnapshots }: RefreshableSnapshot, targets: readonly Target[]): void {
  const states = collectAgentStates(hostSnapshots);
  const selected = (shared.removed?.hosts ?? []).filter(({ target }) => targets.includes(target));
  for (const { name, addresses, isConfigured } of selected) {
    if (isConfigured)
      throw new Failure(EXIT.policy, `nothing was removed: the running configuration still contains ${name}`, [
        `run lvsctl apply, which takes ${name} out of service and cleans it up`,
      ]);
    if (states.some((state) => hasDrainingDestination(state, addresses)))
      throw new Failure(EXIT.policy, `nothing was removed: ${name} still has connections`, [
        'try again when they have ended',
      ]);
  }
}

/**
 * Checks that no host outside the topology is a member of the cluster under another name.
 * @throws Failure (policy)
 */
export function requireNoMembers({ shared }: RefreshableSnapshot, outside: readonly HostSnapshot[]): void {
  for (const reading of outside) {
    const addresses = 'facts' in reading ? reading.facts.network.addresses.map(({ address }) => address) : [];
    const member = shared.removed?.members.find((host) => host.addresses.some((own) => addresses.includes(own)));
    if (member !== undefined)
      throw new Failure(
        EXIT.policy,
        `nothing was removed: ${reading.target.wanted.host} is the same machine as ${member.name}, which is in the topology`,
      );
  }
}

/**
 * Deletes hosts from the directors' list of removed hosts, and returns those that were on it.
 * @throws HostError, ConnectionFailure
 */
export async function forgetRemovedHosts(
  { hostSnapshots, shared }: RefreshableSnapshot,
  names: readonly string[],
): Promise<string[]> {
  for (const reading of names.length === 0 ? [] : hostSnapshots) {
    if (!('facts' in reading) || reading.target.wanted.director === null) continue;
    await writeRemovedHosts(
      reading,
      readRemovedHosts([reading.facts]).filter(({ name }) => !names.includes(name)),
    );
  }
  return names.filter((name) => shared.removed?.hosts.some((host) => host.name === name));
}
