/**
 * Keeps local delivery up to date on a director that is also a realserver (see table/local-delivery-plan.ts): follows
 * the configuration, the VRRP roles and the MAC addresses of the other directors.
 */

import type { Address } from '../../model/address.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { TemporarySysctls } from '../host/temporary-sysctls.ts';
import type { ResolveMacs } from '../kernel/neighbours.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { FwmarkRule } from '../table/fwmark-rules.ts';
import type { InstanceRole } from '../table/inactive-master-only-services.ts';
import {
  buildLocalDeliveryServices,
  buildLocalDeliverySysctls,
  listLocalDeliveryRules,
  listLocalListeners,
  listPeerAddresses,
} from '../table/local-delivery-plan.ts';
import { LocalListenerStore } from './local-listener-store.ts';

export interface LocalDeliveryOptions extends Runtime {
  readonly runtimeFolder: string;
  readonly resolveMacs: ResolveMacs;
  readonly temporarySysctls: Pick<TemporarySysctls, 'acquire'>;
  /** Called when the rules or services have changed without a new configuration. */
  readonly onChange: (cause: string) => void;
}

/**
 * The interval for looking up the MAC addresses of the other directors. It is shorter than the time that a director
 * needs from its boot to becoming MASTER.
 */
const REFRESH_INTERVAL_MS = 2_000;

export class LocalDelivery {
  readonly #options: LocalDeliveryOptions;
  readonly #store: LocalListenerStore;
  #stored: StoredConfig | null = null;
  /** The last known MAC address of each peer address. It is kept while the peer is down. */
  readonly #macs = new Map<Address, string>();
  #roles: readonly InstanceRole[] | null = null;
  #services: readonly DesiredService[] = [];
  #rules: readonly FwmarkRule[] = [];
  #sysctls: { readonly text: string; readonly restore: () => void } | null = null;
  #cancelRefresh: (() => void) | null = null;
  #lastError = '';

  constructor(options: LocalDeliveryOptions) {
    this.#options = options;
    this.#store = new LocalListenerStore(options, options.runtimeFolder);
  }

  get services(): readonly DesiredService[] {
    return this.#services;
  }

  get rules(): readonly FwmarkRule[] {
    return this.#rules;
  }

  /** Follows a new configuration. The rules and services are complete when the promise resolves. */
  async configure(stored: StoredConfig | null): Promise<void> {
    this.#stored = stored;
    const configured = stored === null ? [] : listLocalListeners(stored.config, stored.self);
    this.#store.configure(configured, this.#options.clock.now());
    await this.#refresh();
  }

  updateRoles(roles: readonly InstanceRole[]): void {
    this.#roles = roles;
    this.#updateSysctls();
  }

  /**
   * Stops the periodic work. The rules and services stay in the kernel. The sysctls are restored, because the director
   * may become MASTER while no supervisor is running.
   */
  stop(): void {
    this.#stored = null;
    this.#cancelRefresh?.();
    this.#updateSysctls();
  }

  async #refresh(): Promise<void> {
    const { clock } = this.#options;
    this.#store.expire(clock.now());
    if (this.#store.listeners.length > 0) await this.#learnMacs();
    const services = buildLocalDeliveryServices(this.#store.listeners);
    // Keep the old array if nothing has changed, so that the reconciler can skip an unchanged table.
    if (JSON.stringify(services) !== JSON.stringify(this.#services)) this.#services = services;
    const rules = listLocalDeliveryRules(this.#store.listeners, [...this.#macs.values()]);
    this.#rules = rules.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));
    this.#updateSysctls();
    this.#cancelRefresh?.();
    if (this.#stored !== null && this.#store.listeners.length > 0)
      this.#cancelRefresh = clock.setTimer(clock.now() + REFRESH_INTERVAL_MS, () => void this.#refreshAndNotify());
  }

  async #refreshAndNotify(): Promise<void> {
    const describe = (): string => JSON.stringify([this.#rules, this.#services]);
    const before = describe();
    await this.#refresh();
    if (describe() !== before) this.#options.onChange('local delivery has changed');
  }

  async #learnMacs(): Promise<void> {
    if (this.#stored === null) return;
    const peers = listPeerAddresses(this.#stored.config, this.#stored.self);
    for (const address of this.#macs.keys()) if (!peers.includes(address)) this.#macs.delete(address);
    try {
      for (const [address, mac] of await this.#options.resolveMacs(peers)) this.#macs.set(address, mac);
      this.#lastError = '';
    } catch (error) {
      const message = `cannot find the MAC addresses of the other directors: ${(error as Error).message}`;
      if (message !== this.#lastError) this.#options.journal.log('error', 'ipvs.settings_failed', message);
      this.#lastError = message;
    }
  }

  #updateSysctls(): void {
    const self = this.#stored?.config.directors.find(({ name }) => name === this.#stored?.self);
    const wanted =
      self === undefined || this.#roles === null
        ? {}
        : buildLocalDeliverySysctls(this.#store.listeners, this.#roles, self.vips.length > 0);
    const text = JSON.stringify(wanted);
    if (text === (this.#sysctls?.text ?? '{}')) return;
    this.#sysctls?.restore();
    this.#sysctls = text === '{}' ? null : { text, restore: this.#options.temporarySysctls.acquire(wanted) };
  }
}
