/**
 * Builds the agent configuration for a cluster in which some directors still run keepalived. Agents treat those
 * directors as plain VRRP routers, like the routers listed under `peers` in the topology.
 *
 * This matters in a planned failover. An agent that advertises priority 0 keeps its VIPs until the new MASTER has them.
 * keepalived follows the RFC, and has already removed its VIPs at that point.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

/** Makes the directors that run keepalived unmanaged routers, unless none or all of them do. */
export function buildMixedConfig(config: Config, keepalived: readonly string[]): Config {
  const isAll = config.directors.every(({ name }) => keepalived.includes(name));
  if (keepalived.length === 0 || isAll) return config;
  return { ...config, instances: config.instances.map((instance) => markKeepalivedAsForeign(instance, keepalived)) };
}

function markKeepalivedAsForeign(instance: InstanceConfig, keepalived: readonly string[]): InstanceConfig {
  const foreign = instance.speakers.filter(({ director }) => keepalived.includes(director));
  const sources = foreign.flatMap(({ source }) => source ?? []);
  return {
    ...instance,
    speakers: instance.speakers.filter((speaker) => !foreign.includes(speaker)),
    foreignPeers: [...new Set([...instance.foreignPeers, ...sources])],
  };
}

/** There is one for each set of directors that may still run keepalived during a migration. */
export function listMixedConfigs(config: Config, director: string): Config[] {
  const others = config.directors.map(({ name }) => name).filter((name) => name !== director);
  const sets = Array.from({ length: Math.min(2 ** others.length, MAX_MIXED_CONFIGS) }, (_, set) =>
    others.filter((_name, index) => (set >> index) & 1),
  );
  return sets.map((keepalived) => buildMixedConfig(config, keepalived));
}

/** The maximum number of configurations to list. 64 covers all combinations of six other directors. */
const MAX_MIXED_CONFIGS = 64;
