/**
 * Schedules reconciliation of the IPVS settings (firewall marks, timeouts, sync daemons): immediately after a change,
 * and periodically.
 */

import { countDestinations } from '../../model/config/virtual-service.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { HostAccess } from '../kernel/host-access.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { Journal } from '../runtime/journal.ts';
import type { FwmarkRule } from '../table/fwmark-rules.ts';
import { IpvsSettings } from './ipvs-settings.ts';
import type { SyncLoad } from './sync-message-size.ts';

/**
 * How often the firewall marks, timeouts and sync daemons are reconciled. The interval is long because these settings
 * rarely change, and reading the firewall rules can require starting a program.
 */
const SETTINGS_INTERVAL_MS = 10_000;
/**
 * A large table makes the process large, and a large process can be slow to start the firewall commands. The interval
 * then grows to this many times the duration of a run, as far as the number of destinations and `maxMs` allow.
 */
const SLOW_RUNS = { factor: 50, msPerDestination: 2, maxMs: 60_000 } as const;
/**
 * How long to wait after a VRRP role change before updating the firewall rules that prepare the next planned failover.
 * The delay keeps the slow firewall commands from competing with the current failover.
 */
const RELAY_MARKS_DELAY_MS = 2_000;

/**
 * The maximum number of consecutive repairs of the firewall marks after which an nftables event still triggers a check.
 * Each repair causes such an event itself. Without a limit, rules that never read back as they were written would cause
 * a busy loop.
 */
const MAX_IMMEDIATE_REPAIRS = 3;

const MARKS_RESTORED_MESSAGE = 'another program removed or changed the firewall marks; the agent has restored them';
const NAT_RESTORED_MESSAGE = 'another program removed or changed the source NAT rules; the agent has restored them';
const ECHO_CONSEQUENCE =
  'if the network returns multicast to its sender, closed connections can count as open; install nftables or iptables';

export interface SettingsReconcilerOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly ipvs: Ipvs;
  readonly firewall: Firewall;
  readonly host: HostAccess;
  readonly getSyncLoad?: () => SyncLoad;
  /**
   * Retry delay after a failed reconciliation. A retry can succeed because a missing kernel module or interface may
   * appear soon.
   */
  readonly retryMs: number;
}

export class SettingsReconciler {
  /** The result of {@link hasMarks} at the last tick or change. */
  hadMarks = false;
  readonly #options: SettingsReconcilerOptions;
  readonly #settings: IpvsSettings;
  readonly #mutex = createSemaphore(1);
  #errors: readonly string[] = [];
  #relayMarkError: string | null = null;
  #dueMs = 0;
  /**
   * True if a kernel event has requested a check. Unlike a change of `#dueMs`, the request is not lost when a
   * reconciliation that is already running ends.
   */
  #isCheckRequested = false;

  constructor(options: SettingsReconcilerOptions) {
    this.#options = options;
    this.#settings = new IpvsSettings(options.ipvs, options.firewall, options.host, options.getSyncLoad);
  }

  /** Errors of the last reconciliation, one message each. */
  get errors(): readonly string[] {
    return this.#errors;
  }

  get alarms(): string[] {
    const { notrackError } = this.#settings;
    return notrackError === null ? [] : [`${notrackError}; clients that reuse a source port wait 1 s`];
  }

  /** State of the connection sync daemons. See {@link IpvsSettings.sync}. */
  get sync(): IpvsSettings['sync'] {
    return this.#settings.sync;
  }

  get kernelTimeouts(): IpvsSettings['kernelTimeouts'] {
    return this.#settings.kernelTimeouts;
  }

  get isSyncBusy(): boolean {
    return this.#settings.isSyncBusy;
  }

  hasMarks({ config }: StoredConfig, relayMarks: readonly FwmarkRule[]): boolean {
    return this.#settings.hasMarks(config, relayMarks);
  }

  /**
   * Makes the next periodic run due immediately. Returns false if a run has already been requested, or if
   * MAX_IMMEDIATE_REPAIRS has been reached.
   */
  makeDue(): boolean {
    const { markRepairs, natRepairs, otherRepairs } = this.#settings;
    if (Math.max(markRepairs, natRepairs, otherRepairs) >= MAX_IMMEDIATE_REPAIRS) return false;
    const wasRequested = this.#isCheckRequested;
    this.#isCheckRequested = true;
    return !wasRequested;
  }

  /**
   * Reconciles the firewall marks, timeouts and sync daemons. Calls run one at a time, because a firewall command can
   * take seconds on a busy host.
   * @param isUrgent - true to reconcile now; false to reconcile only if a periodic run is due
   */
  reconcile(stored: StoredConfig, relayMarks: readonly FwmarkRule[], isUrgent: boolean): Promise<void> {
    return this.#mutex.run(() => this.#reconcile(stored, relayMarks, isUrgent));
  }

  async #reconcile(
    { config, self }: StoredConfig,
    relayMarks: readonly FwmarkRule[],
    isUrgent: boolean,
  ): Promise<void> {
    const { clock, journal, retryMs } = this.#options;
    this.hadMarks = this.#settings.hasMarks(config, relayMarks);
    const areMarksStale = this.#relayMarkError === null && !this.hadMarks;
    if (areMarksStale) this.#dueMs = Math.min(this.#dueMs, clock.now() + RELAY_MARKS_DELAY_MS);
    if (!isUrgent && !this.#isCheckRequested && clock.now() < this.#dueMs) return;
    this.#isCheckRequested = false;
    const { markRepairs, natRepairs, echoError } = this.#settings;
    const startMs = clock.now();
    const errors = await this.#settings.reconcile(config, self, relayMarks);
    if (markRepairs === 0 && this.#settings.markRepairs > 0)
      journal.log('warning', 'ipvs.marks_restored', MARKS_RESTORED_MESSAGE);
    if (natRepairs === 0 && this.#settings.natRepairs > 0)
      journal.log('warning', 'ipvs.marks_restored', NAT_RESTORED_MESSAGE);
    if (this.#settings.echoError !== null && this.#settings.echoError !== echoError)
      journal.log('warning', 'ipvs.sync_filter_failed', `${this.#settings.echoError}; ${ECHO_CONSEQUENCE}`);
    for (const error of errors) if (!this.#errors.includes(error)) journal.log('error', 'ipvs.settings_failed', error);
    this.#errors = errors;
    this.hadMarks = this.#settings.hasMarks(config, relayMarks);
    this.#logRelayMarkError(this.#settings.relayMarkError);
    this.#dueMs = clock.now() + (errors.length === 0 ? chooseInterval(config, clock.now() - startMs) : retryMs);
  }

  #logRelayMarkError(error: string | null): void {
    if (error !== null && error !== this.#relayMarkError)
      this.#options.journal.log(
        'warning',
        'ipvs.relay_marks_failed',
        `a hand-over to this director would drop connections: ${error}`,
      );
    this.#relayMarkError = error;
  }
}

function chooseInterval(config: StoredConfig['config'], runMs: number): number {
  const { factor, msPerDestination, maxMs } = SLOW_RUNS;
  return Math.max(SETTINGS_INTERVAL_MS, Math.min(factor * runMs, msPerDestination * countDestinations(config), maxMs));
}
