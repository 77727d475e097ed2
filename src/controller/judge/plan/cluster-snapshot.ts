/**
 * Combines a configuration with the current state that was read from all hosts. The result contains each host's desired
 * state and the planning inputs that apply to the whole cluster. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { serializeConfigChanges, serializeConfigForHash } from '../../host/desired/agent-config.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { buildDesiredHosts, listClusterAddresses } from '../../host/desired/compute-desired-state.ts';
import { buildMixedConfig } from '../../host/desired/keepalived-peer-config.ts';
import { isKeepalivedRunning } from '../../host/operations/keepalived-service.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import { chooseExchangeKey } from './choose-peer-sync-key.ts';
import { findPins } from './incompatible-vrrp.ts';
import { type ClusterContext, chooseGeneration } from './plan.ts';
import { type ClusterPast, planRemovedHosts } from './removed-hosts-plan.ts';
import { findShrunkGroups } from './service-removals.ts';

export interface ClusterSnapshot {
  /** The configuration that the snapshot was built for. */
  readonly config: Config;
  readonly hostSnapshots: readonly HostSnapshot[];
  readonly shared: ClusterContext;
  /** Describes the groups from the inventory that lose many realservers. */
  readonly shrunkGroups?: readonly string[];
}

export type SnapshotInputs = Pick<ClusterContext, 'digest' | 'releases'> & {
  readonly nowSeconds: number;
  readonly past?: ClusterPast;
  readonly inventoryGroups?: readonly string[];
};

export function collectAgentStates(readings: readonly HostSnapshot[]): AgentState[] {
  return readings.flatMap((snapshot) =>
    'facts' in snapshot && !snapshot.target.wanted.wasDirector ? (snapshot.facts.agent?.state ?? []) : [],
  );
}

/**
 * Lists the directors that run keepalived and no agent. If a director could not be read, the other directors' agents
 * give the answer. Each agent reports which of its VRRP peers run an agent too. A member of the instance that is
 * missing from that list is assumed to run keepalived.
 */
export function findKeepalivedDirectors({ directors, instances }: Config, readings: readonly HostSnapshot[]): string[] {
  const read = readings.flatMap((snapshot) => ('facts' in snapshot ? [snapshot] : []));
  const running = read.flatMap(({ facts }) => facts.agent?.state?.vrrp.instances ?? []);
  return directors.flatMap(({ name }) => {
    const facts = read.find(({ target }) => target.wanted.host === name)?.facts;
    if (facts !== undefined) {
      const isAgent = facts.units[AGENT_UNIT]?.active ?? false;
      return isKeepalivedRunning(facts) && !isAgent ? [name] : [];
    }
    const isLeftOut = running.some(({ name: instance, speech }) => {
      const own = instances.find((config) => config.name === instance);
      const isMember = own?.speakers.some(({ director }) => director === name) ?? false;
      return isMember && speech != null && !Object.hasOwn(speech.speakers, name);
    });
    return isLeftOut ? [name] : [];
  });
}

/**
 * Combines the topology with the state that was read from the hosts, as input for planning.
 * @param keepalived - directors that run keepalived; the agents on the other directors treat them as peers that lvsctl
 * does not manage
 */
export function buildClusterSnapshot(
  topology: Config,
  keepalived: readonly string[],
  read: readonly HostSnapshot[],
  { digest, releases, nowSeconds, past, inventoryGroups = [] }: SnapshotInputs,
): ClusterSnapshot {
  const config = buildMixedConfig(topology, keepalived);
  const running = past?.running ?? [];
  const identity = {
    formerName: past?.formerName ?? null,
    addresses: [topology, ...running].flatMap(listClusterAddresses),
  };
  const wanted = new Map(buildDesiredHosts(config).map((item) => [item.host, { ...item, identity }]));
  // Only directors with an agent get the configuration that is adjusted for keepalived peers. A director that runs
  // keepalived keeps the desired state from the original topology.
  const readings = read.map((snapshot) => {
    const { host, wasDirector } = snapshot.target.wanted;
    const mixed = keepalived.includes(host) || wasDirector ? undefined : wanted.get(host);
    return mixed === undefined ? snapshot : { ...snapshot, target: { ...snapshot.target, wanted: mixed } };
  });
  const configHash = digest(serializeConfigForHash(config));
  const { length } = config.directors;
  const shared: ClusterContext = {
    digest,
    configHash,
    configChanges: [...new Set(running)].map((old) => ({
      base: digest(serializeConfigForHash(old)),
      hash: configHash,
      text: serializeConfigChanges(config, old),
    })),
    releases,
    firewall: config.firewall,
    generation: chooseGeneration(readings, configHash, length, nowSeconds),
    exchange: chooseExchangeKey(readings, length),
    pins: findPins(
      readings.filter(({ target }) => !keepalived.includes(target.wanted.host)),
      (name) => listInstanceDirectors(topology, name).filter((director) => keepalived.includes(director)),
      running.flatMap(listDirectorNames).filter((name) => !listDirectorNames(topology).includes(name)),
    ),
    ...(past === undefined ? {} : { removed: planRemovedHosts(topology, readings, identity, past) }),
  };
  return {
    config: topology,
    hostSnapshots: readings,
    shared,
    shrunkGroups: findShrunkGroups(inventoryGroups, topology, running),
  };
}

function listDirectorNames({ directors }: Config): string[] {
  return directors.map(({ name }) => name);
}

function listInstanceDirectors({ instances }: Config, name: string): string[] {
  return instances
    .filter((instance) => instance.name === name)
    .flatMap(({ speakers }) => speakers.map(({ director }) => director));
}
