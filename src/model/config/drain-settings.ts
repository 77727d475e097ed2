/**
 * The settings that decide when a drain has ended, and that the IPVS table does not show. The agent reports them,
 * because the operator's topology can differ from the one that it runs.
 */

import type { Config } from './config.ts';
import { waitsForPersistentClients } from './drain-policy.ts';
import { listFtpPorts } from './ftp-helper.ts';
import { resetsConnections } from './roles-and-standbys.ts';

export interface ConfiguredDrainSettings {
  /** Whether `conn_reuse_mode` is 0. */
  readonly reusesEntries: boolean;
  readonly sourceNat: string[];
  /** The names of the services that use the FTP helper. */
  readonly ftp: string[];
  /** The services with `drain.persistent: wait`. */
  readonly persistent: ServicePersistence[];
}

export interface ServicePersistence {
  readonly service: string;
  readonly timeoutMs: number;
  /** A prefix length. */
  readonly netmask: number;
}

const cache = new WeakMap<Config, ConfiguredDrainSettings>();

/** Returns the same object for the same configuration, so that the state stream does not send it again. */
export function getDrainSettings(config: Config): ConfiguredDrainSettings {
  const { ipvs, services } = config;
  const settings = cache.get(config) ?? {
    // The agent accepts any value in `sysctl`, also none.
    reusesEntries: ipvs.sysctl?.['conn_reuse_mode'] === '0',
    sourceNat: services.filter(({ sourceNat }) => sourceNat !== undefined).map(({ name }) => name),
    ftp: services.filter((service) => listFtpPorts(service).length > 0).map(({ name }) => name),
    persistent: services
      .filter(waitsForPersistentClients)
      .flatMap(({ name, persistence }) =>
        persistence === null ? [] : { service: name, timeoutMs: persistence.timeoutMs, netmask: persistence.netmask },
      ),
  };
  cache.set(config, settings);
  return settings;
}

export interface MergedDrainSettings {
  readonly reusesEntries: boolean;
  readonly sourceNat: ReadonlySet<string>;
  readonly ftp: ReadonlySet<string>;
  readonly persistent: ReadonlyMap<string, ServicePersistence>;
  /** The services that reset connections. The realserver is not told, so it keeps their sockets. */
  readonly resetting: ReadonlySet<string>;
}

/** A setting applies if the topology or any director has it, because each setting makes a drain wait for more. */
export function mergeDrainSettings(
  config: Config,
  states: readonly { readonly drainSettings?: ConfiguredDrainSettings | undefined }[],
): MergedDrainSettings {
  const all = [getDrainSettings(config), ...states.flatMap(({ drainSettings }) => drainSettings ?? [])];
  return {
    reusesEntries: all.some(({ reusesEntries }) => reusesEntries),
    sourceNat: new Set(all.flatMap(({ sourceNat }) => sourceNat)),
    ftp: new Set(all.flatMap(({ ftp }) => ftp)),
    persistent: new Map(all.flatMap(({ persistent }) => persistent).map((item) => [item.service, item])),
    resetting: new Set(config.services.filter(resetsConnections).map(({ name }) => name)),
  };
}
