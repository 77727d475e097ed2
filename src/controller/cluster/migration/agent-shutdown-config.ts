/**
 * Builds the last configuration for an agent that keepalived is about to replace. It makes the agent delete its IPVS
 * services and sync daemons when it stops. Otherwise keepalived would adopt the existing IPVS table, and realservers at
 * weight 0 would never get their weight back. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';

export function buildShutdownConfig(config: Config): Config {
  return {
    ...config,
    ipvs: { ...config.ipvs, onStop: 'flush' },
    sync: { ...config.sync, enabled: false },
  };
}
