/** Notices the states of the director's host that stop its traffic: its sysctls, its firewall and its interfaces. */

import { getSyncInterface, isSyncActive } from '../../model/config/connection-sync.ts';
import { selectDirectorConfig } from '../../model/config/per-director.ts';
import { type Finding, hostFinding } from '../../model/finding.ts';
import { findMovedAddress, listServicesNeeding } from '../../model/firewall/director-faults.ts';
import { memoize } from '../../model/memoize.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { FirewallMonitor, type FirewallMonitorOptions, type OwnConfig } from './firewall-monitor.ts';
import type { SysctlMonitor } from './sysctl-monitor.ts';

export class HostMonitor {
  readonly sysctls: SysctlMonitor;
  readonly firewall: FirewallMonitor;
  readonly #options: FirewallMonitorOptions;
  #own: OwnConfig | undefined;
  #addressAlarms: readonly Finding[] = [];
  #dueMs = 0;
  #stopped: ReadonlyMap<string, string> = new Map();

  constructor(options: FirewallMonitorOptions, sysctls: SysctlMonitor) {
    this.#options = options;
    this.sysctls = sysctls;
    this.firewall = new FirewallMonitor(options);
  }

  get alarms(): Finding[] {
    const listStopped = (key: string): string[] => (this.#own ? listServicesNeeding(this.#own.config, key) : []);
    const sysctls = this.sysctls.drifts.flatMap(({ key, alarm }) => {
      const services = listStopped(key);
      const stop = { ...alarm, code: 'host.sysctl_stops_traffic', severity: 'failure' } as const;
      return services.length === 0 ? alarm : services.map((service): Finding => ({ ...stop, service }));
    });
    return [...sysctls, ...this.firewall.alarms, ...this.#addressAlarms];
  }

  /** The cause for each service whose traffic cannot pass this host. */
  get stopped(): ReadonlyMap<string, string> {
    return this.#stopped;
  }

  /** Call this about once a second. */
  check(stored: StoredConfig | null): void {
    const { clock } = this.#options;
    if (clock.now() < this.#dueMs) return;
    this.#dueMs = clock.now() + CHECK_INTERVAL_MS;
    this.#own = stored === null ? undefined : selectOwn(stored);
    this.sysctls.check();
    if (this.#own) void this.firewall.check(this.#own);
    this.#addressAlarms = this.#own ? this.#checkInterfaces(this.#own) : [];
    this.#stopped = new Map(
      this.alarms.flatMap(({ service, cause = '' }) => (service === null ? [] : [[service, cause]])),
    );
  }

  /** An interface that is only down has its own findings. */
  #checkInterfaces({ config, director }: OwnConfig): Finding[] {
    const { host } = this.#options;
    const addresses = host.listAddresses();
    const moved = director.dips.flatMap(({ interface: name, address }) =>
      addresses.some((own) => own.address === address || own.device === name) || !host.hasInterface(name)
        ? findMovedAddress({ name, address }, addresses)
        : [],
    );
    const sync = isSyncActive(config) ? getSyncInterface(config, director.name) : undefined;
    if (sync === undefined || host.hasInterface(sync) || director.dips.some((dip) => dip.interface === sync))
      return moved;
    const fix = 'Correct `sync.interface` in the topology, or give the interface its name back.';
    return [
      ...moved,
      hostFinding(
        'host.address_missing',
        `the sync interface ${sync} does not exist, so connections are not synced`,
        fix,
      ),
    ];
  }
}

const CHECK_INTERVAL_MS = 900;

const selectOwn = memoize(({ config, self }: StoredConfig): OwnConfig | undefined => {
  const director = config.directors.find(({ name }) => name === self);
  return director && { config: selectDirectorConfig(config, self), director };
});
