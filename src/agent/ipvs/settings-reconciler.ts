/** Keeps what IPVS needs around its table: at once when something has changed, and now and then. */

import type { StoredConfig } from '../config/config-schema.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { Journal } from '../runtime/journal.ts';
import { Mutex } from '../runtime/mutex.ts';
import { IpvsSettings } from './ipvs-settings.ts';
import type { FwmarkRule } from './table/fwmark-rules.ts';

/** What changes rarely, and costs the start of a program to read. */
const SETTINGS_INTERVAL_MS = 10_000;
/** Marks of relays follow the role, but not at the moment in which it moves: then there is other work. */
const RELAY_MARKS_DELAY_MS = 2_000;

export interface SettingsReconcilerOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly ipvs: Ipvs;
  readonly firewall: Firewall;
  /** What failed is tried again so soon: a module or an interface may be on its way. */
  readonly retryMs: number;
}

export class SettingsReconciler {
  readonly #options: SettingsReconcilerOptions;
  readonly #settings: IpvsSettings;
  readonly #mutex = new Mutex();
  #errors: readonly string[] = [];
  #relayMarkError: string | null = null;
  #dueMs = 0;

  constructor(options: SettingsReconcilerOptions) {
    this.#options = options;
    this.#settings = new IpvsSettings(options.ipvs, options.firewall);
  }

  /** What could not be done, one sentence each. */
  get errors(): readonly string[] {
    return this.#errors;
  }

  /** See {@link Surroundings.sync}. */
  get sync(): IpvsSettings['sync'] {
    return this.#settings.sync;
  }

  /** @param relayed - marks of relays */
  hasMarks({ config }: StoredConfig, relayMarks: readonly FwmarkRule[]): boolean {
    return this.#settings.hasMarks(config, relayMarks);
  }

  /** One at a time: a program of the firewall may take seconds on a busy host. @param isUrgent - at once, else when it is time */
  reconcile(stored: StoredConfig, relayMarks: readonly FwmarkRule[], isUrgent: boolean): Promise<void> {
    return this.#mutex.runExclusive(() => this.#reconcile(stored, relayMarks, isUrgent));
  }

  async #reconcile(
    { config, self }: StoredConfig,
    relayMarks: readonly FwmarkRule[],
    isUrgent: boolean,
  ): Promise<void> {
    const { clock, journal, retryMs } = this.#options;
    const areMarksStale = this.#relayMarkError === null && !this.#settings.hasMarks(config, relayMarks);
    if (areMarksStale) this.#dueMs = Math.min(this.#dueMs, clock.now() + RELAY_MARKS_DELAY_MS);
    if (!isUrgent && clock.now() < this.#dueMs) return;
    const errors = await this.#settings.reconcile(config, self, relayMarks);
    for (const error of errors) if (!this.#errors.includes(error)) journal.log('error', 'ipvs', error);
    this.#errors = errors;
    this.#logRelayMarkError(this.#settings.relayMarkError);
    this.#dueMs = clock.now() + (errors.length === 0 ? SETTINGS_INTERVAL_MS : retryMs);
  }

  #logRelayMarkError(error: string | null): void {
    if (error !== null && error !== this.#relayMarkError)
      this.#options.journal.log('warning', 'ipvs', `a hand-over to this director would cut connections: ${error}`);
    this.#relayMarkError = error;
  }
}
