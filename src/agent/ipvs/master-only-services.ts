/** Tracks which `only_when_master` services are on standby (inactive) because this director is not their MASTER. */

import type { Config } from '../../model/config/config.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { type InstanceRole, listServiceKeys, listStandbyServices } from '../table/inactive-master-only-services.ts';

export class MasterOnlyServices {
  /** Returns the IPVS table as last read. */
  readonly #getEntries: () => readonly ServiceEntry[];
  /** VRRP roles of this director's instances; null until the first report. */
  #roles: readonly InstanceRole[] | null = null;
  #standby: ReadonlySet<string> = new Set();

  constructor(getEntries: () => readonly ServiceEntry[]) {
    this.#getEntries = getEntries;
  }

  /**
   * Stores the roles reported by the VRRP process.
   * @returns true if the set of standby services will change at the next {@link refresh}
   */
  updateRoles(roles: readonly InstanceRole[], stored: StoredConfig | null): boolean {
    this.#roles = roles;
    if (stored === null) return false;
    const standby = this.#findStandbyServices(stored);
    return standby.size !== this.#standby.size || [...standby].some((name) => !this.#standby.has(name));
  }

  refresh(stored: StoredConfig | null): void {
    this.#standby = stored === null ? new Set() : this.#findStandbyServices(stored);
  }

  /** The names of the `only_when_master` services that are inactive because this director is not their MASTER. */
  get standbyServices(): readonly string[] {
    return [...this.#standby];
  }

  /**
   * Names of the instances that have handed over and still serve the connections that the new MASTER
   * forwards to them.
   */
  get lameDucks(): readonly string[] {
    return this.#roles?.flatMap((role) => (role.lameDuckUntil === undefined ? [] : [role.name])) ?? [];
  }

  /** Returns the configuration without the `only_when_master` services that are currently inactive. */
  getActiveConfig({ config }: StoredConfig): Config {
    return { ...config, services: config.services.filter(({ name }) => !this.#standby.has(name)) };
  }

  /** Returns the IPVS service keys of the `only_when_master` services that are currently inactive. */
  getWithdrawnKeys(stored: StoredConfig | null): ReadonlySet<string> {
    return new Set(listServiceKeys(stored?.config.services.filter(({ name }) => this.#standby.has(name)) ?? []));
  }

  #findStandbyServices({ config, self }: StoredConfig): ReadonlySet<string> {
    return listStandbyServices(config, self, this.#roles, this.#getEntries());
  }
}
