/**
 * A cluster in which some directors still run keepalived: for the agents of the others these are speakers that lvsctl does not
 * manage, as `peers` are. They hand over as the RFC has it, not as an agent does: their farewell means that they have let go.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

/** The configuration of the agents there. Where all run keepalived nobody is there to be told. */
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

/** Every configuration that an agent may have been given on the way: some of the others still run keepalived. */
export function listMixedConfigs(config: Config, director: string): Config[] {
  const others = config.directors.map(({ name }) => name).filter((name) => name !== director);
  const sets = Array.from({ length: Math.min(2 ** others.length, MAX_MIXED_CONFIGS) }, (_, set) =>
    others.filter((_name, index) => (set >> index) & 1),
  );
  return sets.map((keepalived) => buildMixedConfig(config, keepalived));
}

/** Six other directors. */
const MAX_MIXED_CONFIGS = 64;
