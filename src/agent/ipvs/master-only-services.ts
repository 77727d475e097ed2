/** Services that the MASTER alone serves (`only_when_master`): which of them this director leaves alone at present. */

import type { Config } from '../../model/config/config.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { ServiceEntry } from '../wire/ipvs.ts';
import { keysOf, type Role, standingBy } from './table/standby-services.ts';

export class MasterOnly {
  /** The table as last read. */
  readonly #kernel: () => readonly ServiceEntry[];
  /** Of this director's instances; null: not known yet. */
  #roles: readonly Role[] | null = null;
  #waiting: ReadonlySet<string> = new Set();

  constructor(kernel: () => readonly ServiceEntry[]) {
    this.#kernel = kernel;
  }

  /**
   * What the VRRP process says of its instances.
   * @returns whether other services have to wait than do so far; they do from {@link settle} on
   */
  hear(roles: readonly Role[], stored: StoredConfig | null): boolean {
    this.#roles = roles;
    if (stored === null) return false;
    const waiting = this.#waitingNow(stored);
    return waiting.size !== this.#waiting.size || [...waiting].some((name) => !this.#waiting.has(name));
  }

  settle(stored: StoredConfig | null): void {
    this.#waiting = stored === null ? new Set() : this.#waitingNow(stored);
  }

  /** Names of services. */
  get waiting(): readonly string[] {
    return [...this.#waiting];
  }

  /** Names of instances that have handed over and still serve what is relayed to them. */
  get lameDucks(): readonly string[] {
    return this.#roles?.flatMap((one) => (one.lameDuckUntil === undefined ? [] : [one.name])) ?? [];
  }

  /** The configuration without the services that wait. */
  served({ config }: StoredConfig): Config {
    return { ...config, services: config.services.filter(({ name }) => !this.#waiting.has(name)) };
  }

  /** What the kernel calls those that wait. */
  withdrawn(stored: StoredConfig | null): ReadonlySet<string> {
    return new Set(keysOf(stored?.config.services.filter(({ name }) => this.#waiting.has(name)) ?? []));
  }

  #waitingNow({ config, self }: StoredConfig): ReadonlySet<string> {
    return standingBy(config, self, this.#roles, this.#kernel());
  }
}
