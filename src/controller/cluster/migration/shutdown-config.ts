/**
 * Builds the last configuration for an agent that is being removed. This configuration makes the agent delete its IPVS
 * services and sync daemons when the agent stops. Otherwise keepalived would keep the existing IPVS entries, and
 * realservers at weight 0 would never get their weight back. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';

export function buildShutdownConfig(config: Config): Config {
  return {
    ...config,
    ipvs: { ...config.ipvs, onStop: 'flush' },
    sync: { ...config.sync, enabled: false },
  };
}
