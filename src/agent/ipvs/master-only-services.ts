/** Services that the MASTER alone serves (`only_when_master`): which of them this director leaves alone at present. */

import type { Config } from '../../model/config/config.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { ServiceEntry } from '../wire/ipvs.ts';
import { type InstanceRole, listServiceKeys, listStandbyServices } from './table/standby-services.ts';

export class MasterOnlyServices {
  /** The table as last read. */
  readonly #getEntries: () => readonly ServiceEntry[];
  /** Of this director's instances; null: not known yet. */
  #roles: readonly InstanceRole[] | null = null;
  #standby: ReadonlySet<string> = new Set();

  constructor(getEntries: () => readonly ServiceEntry[]) {
    this.#getEntries = getEntries;
  }

  /**
   * What the VRRP process says of its instances.
   * @returns whether other services have to wait than do so far; they do from {@link settle} on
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

  /** Names of services. */
  get standbyServices(): readonly string[] {
    return [...this.#standby];
  }

  /** Names of instances that have handed over and still serve what is relayed to them. */
  get lameDucks(): readonly string[] {
    return this.#roles?.flatMap((role) => (role.lameDuckUntil === undefined ? [] : [role.name])) ?? [];
  }

  /** The configuration without the services that wait. */
  getActiveConfig({ config }: StoredConfig): Config {
    return { ...config, services: config.services.filter(({ name }) => !this.#standby.has(name)) };
  }

  /** What the kernel calls those that wait. */
  getWithdrawnKeys(stored: StoredConfig | null): ReadonlySet<string> {
    return new Set(listServiceKeys(stored?.config.services.filter(({ name }) => this.#standby.has(name)) ?? []));
  }

  #findStandbyServices({ config, self }: StoredConfig): ReadonlySet<string> {
    return listStandbyServices(config, self, this.#roles, this.#getEntries());
  }
}
