/** Selects the hosts for a maintenance run, orders them and splits them into batches. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countServingRoles } from '../../../model/status/external-vips.ts';
import {
  EMPTY_PATTERN_MESSAGE,
  indexHostsByGroup,
  isEmptyPattern,
  matchHosts,
  type PatternProblem,
} from '../../inventory/host-pattern.ts';
import {
  type DrainTarget,
  findDrainObjections,
  resolveDrainTargets,
  UnknownNamesError,
} from '../../steps/drain/drain-plan.ts';
import { findMaintenanceDrains } from '../../steps/drain/maintenance-drains.ts';
import { type BatchSize, getBatchSize } from '../../steps/run/batch-size.ts';
import { findExternalVipRisks } from '../../steps/take-out/external-vip-holders.ts';
import { findRoleObjections, findTrackedRoleObjections, rankByRole } from './role-holders.ts';
import { findMaintenanceObjections, findMaintenanceWithdrawals } from './withdraw-for-maintenance.ts';

export interface MaintainedHost {
  readonly name: string;
  /** The realserver name and the services in which to drain this host, or null if the host is not a realserver. */
  readonly drainTarget: DrainTarget | null;
  readonly isDirector: boolean;
}

/**
 * Returns the hosts that match the Ansible host patterns, with realservers before directors. A pattern can match host
 * names, topology groups, and the groups `directors` and `realservers`.
 * @throws UnknownNamesError
 */
export function selectMaintenanceHosts(
  config: Config,
  names: readonly string[],
  services: readonly string[] | null,
): MaintainedHost[] {
  const directors = config.directors.map(({ name }) => name);
  const hosts = [
    ...config.realservers.map(({ name, groups }) => ({ name, groups: ['realservers', ...groups] })),
    ...directors.map((name) => ({ name, groups: ['directors'] })),
  ];
  if (names.some(isEmptyPattern)) throw new UnknownNamesError([EMPTY_PATTERN_MESSAGE], []);
  const matched = matchHosts(names.join(','), indexHostsByGroup(hosts));
  if ('problems' in matched) throw createUnknownNamesError(matched.problems, hosts);
  const realservers = matched.hosts.filter((host) => config.realservers.some(({ name }) => name === host));
  const targets = realservers.length === 0 ? [] : resolveDrainTargets(config, { names: realservers, services });
  const found = matched.hosts.map((name) => ({
    name,
    drainTarget: targets.find(({ realserver }) => realserver === name) ?? null,
    isDirector: directors.includes(name),
  }));
  return found.toSorted((a, b) => Number(a.isDirector) - Number(b.isDirector));
}

function createUnknownNamesError(
  problems: readonly PatternProblem[],
  hosts: readonly { readonly name: string }[],
): UnknownNamesError {
  const sentences = problems.map(({ message, suggestion }) =>
    suggestion === null ? message : `${message}; did you mean ${suggestion}?`,
  );
  return new UnknownNamesError(sentences, [
    `hosts in the topology: ${[...new Set(hosts.map(({ name }) => name))].join(', ')}`,
  ]);
}

export interface NextBatch {
  /** The hosts in the batch. Empty if no host may be taken out of service now. */
  readonly hosts: readonly MaintainedHost[];
  /** The reasons why the batch is empty or smaller than requested. */
  readonly objections: readonly string[];
}

/**
 * Takes up to `size` hosts from the front of `waiting`, but only as many as can be drained safely. A drain is unsafe if
 * it breaks a service's quorum or makes the scheduler refuse clients. A director is always alone in its batch.
 */
export function chooseNextBatch(
  config: Config,
  states: readonly AgentState[],
  waiting: readonly MaintainedHost[],
  size: number,
): NextBatch {
  const hosts: MaintainedHost[] = [];
  for (const host of waiting) {
    if (hosts.length >= size || (hosts.length > 0 && host.isDirector)) break;
    const roles = [
      ...findRoleObjections(states, listDrainTargets([host])),
      ...findTrackedRoleObjections(states, host.name),
    ];
    const objections =
      roles.length > 0 ? roles : findDrainObjections(config, states, listDrainTargets([...hosts, host]));
    if (objections.length > 0) return { hosts, objections };
    hosts.push(host);
    if (host.isDirector) break;
  }
  return { hosts, objections: [] };
}

export interface BatchPreview {
  readonly batches: readonly (readonly string[])[];
  /** The reasons why the remaining hosts cannot be taken out of service. Empty if all hosts are in a batch. */
  readonly objections: readonly string[];
}

/** Predicts the batches of a maintenance run, assuming that every host is healthy after its maintenance. */
export function previewBatches(
  config: Config,
  states: readonly AgentState[],
  hosts: readonly MaintainedHost[],
  sizes: readonly BatchSize[],
): BatchPreview {
  const batches: string[][] = [];
  for (let waiting = hosts; waiting.length > 0;) {
    const next = chooseNextBatch(config, states, waiting, getBatchSize(sizes, batches.length, hosts.length));
    if (next.hosts.length === 0) return { batches, objections: next.objections };
    const directors = next.hosts.filter(({ isDirector }) => isDirector);
    // The states no longer tell how many directors announce once an earlier batch has restored one.
    const restoresDirector = findMaintenanceWithdrawals(states).some(({ director }) =>
      batches.flat().includes(director),
    );
    const objections = directors.flatMap(({ name }) => [
      ...findExternalVipRisks(config, states, name).objections,
      ...(restoresDirector ? [] : findMaintenanceObjections(config, states, name)),
    ]);
    if (objections.length > 0) return { batches, objections };
    batches.push(next.hosts.map(({ name }) => name));
    waiting = waiting.slice(next.hosts.length);
  }
  return { batches, objections: [] };
}

export function listDrainTargets(hosts: readonly MaintainedHost[]): DrainTarget[] {
  return hosts.flatMap(({ drainTarget }) => drainTarget ?? []);
}

/**
 * Sorts the hosts for maintenance. Hosts that an earlier run left drained or withdrawn come first, then
 * replicas and standbys. A primary is the last realserver and the MASTER the last director, so that each role moves
 * only once.
 */
export function sortForMaintenance(hosts: readonly MaintainedHost[], states: readonly AgentState[]): MaintainedHost[] {
  const alreadyDrained = new Set(findMaintenanceDrains(states).map(({ realserver }) => realserver));
  const withdrawn = new Set(findMaintenanceWithdrawals(states).map(({ director }) => director));
  const rank = ({ name, isDirector, drainTarget }: MaintainedHost): number => {
    if (!isDirector) return alreadyDrained.has(name) ? 0 : 1 + (drainTarget ? rankByRole(states, drainTarget) : 1);
    if (withdrawn.has(name)) return 4;
    if (findTrackedRoleObjections(states, name).length > 0) return Number.MAX_SAFE_INTEGER;
    return 5 + countServingRoles(states.find(({ director }) => director === name));
  };
  const ranks = new Map(hosts.map((host) => [host, rank(host)]));
  return hosts.toSorted((a, b) => (ranks.get(a) ?? 0) - (ranks.get(b) ?? 0));
}
