/** What has been read of hosts, seen with one configuration: what each shall be like by it, and what all of them share. Pure. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { serializeConfigForHash } from '../../host/desired/agent-config.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { buildDesiredHosts } from '../../host/desired/build-hosts.ts';
import { buildMixedConfig } from '../../host/desired/mixed-cluster.ts';
import { isKeepalivedRunning } from '../../host/operations/keepalived-service.ts';
import { chooseExchangeKey } from '../apply/distribute-exchange-key.ts';
import type { HostSnapshot } from '../hosts.ts';
import { findPins } from './incompatible-vrrp.ts';
import { type ClusterContext, chooseGeneration } from './plan.ts';

export interface ClusterSnapshot {
  /** What all of it is seen with. */
  readonly config: Config;
  readonly readings: readonly HostSnapshot[];
  readonly shared: ClusterContext;
}

export type SnapshotInputs = Pick<ClusterContext, 'digest' | 'releases'> & { readonly nowSeconds: number };

/** What the agents told, of the directors that have one. */
export function collectAgentStates(readings: readonly HostSnapshot[]): AgentState[] {
  return readings.flatMap((reading) => ('facts' in reading ? (reading.facts.agent?.state ?? []) : []));
}

/**
 * Directors on which keepalived runs and no agent. Of those that were not read it is known from the agents: one that takes part,
 * and is no director to them, was left at its keepalived.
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
      const takesPart = own?.speakers.some(({ director }) => director === name) ?? false;
      return takesPart && speech != null && !Object.hasOwn(speech.speakers, name);
    });
    return isLeftOut ? [name] : [];
  });
}

/** @param keepalived directors that run keepalived: the agents of the others have them as foreign speakers */
export function buildClusterSnapshot(
  topology: Config,
  keepalived: readonly string[],
  read: readonly HostSnapshot[],
  { digest, releases, nowSeconds }: SnapshotInputs,
): ClusterSnapshot {
  const config = buildMixedConfig(topology, keepalived);
  const wanted = new Map(buildDesiredHosts(config).map((item) => [item.host, item]));
  // What would be done with one that runs keepalived is what the topology says.
  const readings = read.map((snapshot) => {
    const { host } = snapshot.target.wanted;
    const mixed = keepalived.includes(host) ? undefined : wanted.get(host);
    return mixed === undefined ? snapshot : { ...snapshot, target: { ...snapshot.target, wanted: mixed } };
  });
  const configHash = digest(serializeConfigForHash(config));
  const { length } = config.directors;
  const shared: ClusterContext = {
    digest,
    configHash,
    releases,
    firewall: config.firewall,
    generation: chooseGeneration(readings, configHash, length, nowSeconds),
    exchange: chooseExchangeKey(readings, length),
    pins: findPins(
      readings.filter(({ target }) => !keepalived.includes(target.wanted.host)),
      (name) => listInstanceDirectors(topology, name).filter((director) => keepalived.includes(director)),
    ),
  };
  return { config: topology, readings, shared };
}

function listInstanceDirectors({ instances }: Config, name: string): string[] {
  return instances
    .filter((instance) => instance.name === name)
    .flatMap(({ speakers }) => speakers.map(({ director }) => director));
}
