/**
 * Builds the last configuration for an agent that is being removed, so that it deletes its IPVS services and sync
 * daemons when it stops. keepalived would keep existing entries, including realservers at weight 0, and never raise
 * their weight. Pure.
 */
import type { Config } from '../../../model/config/config.ts';

export function buildShutdownConfig(config: Config): Config {
  return {
    ...config,
    ipvs: { ...config.ipvs, onStop: 'flush' },
    sync: { ...config.sync, enabled: false },
  };
}
