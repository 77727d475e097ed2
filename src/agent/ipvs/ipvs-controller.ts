/** Keeps the IPVS table and its settings in line with the configuration, the health checks and the overrides. */

import { NO_RENAMES } from '../../model/config/renames.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import type { TableStatus } from '../../model/table/table-inputs.ts';
import { buildProbePlan, NO_PROBES, type ProbeSpec } from '../checks/health/probes-from-config.ts';
import type { CheckChange, HealthChecks } from '../checks/health-checks.ts';
import type { PathReservations } from '../checks/probes/via-vip-probe.ts';
import { ProbePaths } from '../checks/via-vip-probe-routing.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { HostAccess } from '../kernel/host-access.ts';
import type { OverrideStore } from '../overrides/override-store.ts';
import { DesiredTableCache } from '../table/desired-table-cache.ts';
import { isReservedMark } from '../table/failover-connection-relay.ts';
import type { FwmarkRule } from '../table/fwmark-rules.ts';
import type { InstanceRole } from '../table/inactive-master-only-services.ts';
import { RampPacer } from '../table/ramp-pacer.ts';
import { withFormerWriters } from '../table/reset-plan.ts';
import type { LocalDelivery } from './local-delivery.ts';
import { MasterOnlyServices } from './master-only-services.ts';
import { RECONCILE_INTERVAL_MS, ReconcileLoop } from './reconcile-loop.ts';
import { SettingsReconciler } from './settings-reconciler.ts';
import type { SyncLoad } from './sync-message-size.ts';
import {
  PATH_VERIFICATION_CAUSE,
  SUSPECT_CAUSE,
  TableReconciler,
  type TableReconcilerOptions,
  type TableView,
} from './table-reconciler.ts';

export interface IpvsControllerOptions extends Omit<TableReconcilerOptions, 'withdrawn' | 'isInternal'> {
  readonly checks: HealthChecks;
  readonly firewall: Firewall;
  readonly host: HostAccess;
  readonly overrides: OverrideStore;
  /** File that stores the firewall marks and source ports assigned to `via: vip` probes. */
  readonly leasesPath: string;
  /**
   * Extra IPVS services and firewall marks that forward existing connections to the old MASTER during a planned
   * hand-over.
   */
  readonly relays: {
    readonly services: () => readonly DesiredService[];
    readonly markings: () => readonly FwmarkRule[];
  };
  readonly localDelivery: Pick<LocalDelivery, 'configure' | 'stop' | 'services' | 'rules'>;
  readonly getSyncLoad?: () => SyncLoad;
  /** Called after every reconciliation. */
  readonly onReconciled: () => void;
}

const NO_SERVICES: readonly DesiredService[] = [];

export class IpvsController {
  readonly settings: SettingsReconciler;
  readonly probePaths: ProbePaths;
  readonly #options: IpvsControllerOptions;
  readonly #table: TableReconciler;
  readonly #loop: ReconcileLoop;
  readonly #masterOnly = new MasterOnlyServices(() => this.#table.view.entries);
  readonly #desiredCache = new DesiredTableCache();
  readonly #pacer = new RampPacer();
  #stored: StoredConfig | null = null;
  #desiredServices: readonly DesiredService[] = [];
  /** True while a VRRP role change is queued and not yet applied. */
  #isRoleChangePending = false;
  /** True once the IPVS table has been read for the first time. */
  #isAdopted = false;
  #reconciledMs: number | null = null;
  #errorsSinceMs: number | null = null;
  #programmedSinceMs: number | null = null;

  constructor(options: IpvsControllerOptions) {
    this.#options = options;
    this.#table = new TableReconciler({
      ...options,
      withdrawn: () => this.#masterOnly.getWithdrawnKeys(this.#stored),
      isInternal: (id) => id.kind === 'mark' && this.#stored !== null && isReservedMark(this.#stored.config, id.mark),
    });
    this.probePaths = new ProbePaths({
      ...options,
      lameDucks: () => this.#masterOnly.lameDucks,
      changes: () => this.#table.internalChangeCount,
    });
    this.settings = new SettingsReconciler({ ...options, retryMs: RECONCILE_INTERVAL_MS });
    this.#loop = new ReconcileLoop({
      clock: options.clock,
      countDestinations: () => this.#desiredServices.reduce((sum, { destinations }) => sum + destinations.length, 0),
      onReconciled: () => this.#onReconciled(),
      reconcile: (reason) => this.#reconcile(reason),
      onTick: () => void this.#reconcileSettings(false).catch((error: Error) => this.#logFailure(error)),
      onFailure: (error) => this.#logFailure(error),
    });
  }

  /**
   * Reads the existing IPVS table and uses it as the initial state. Then reconciles the table periodically until {@link
   * stop} is called.
   */
  async start(stored: StoredConfig | null): Promise<void> {
    await this.#loop.runExclusive(async () => {
      if (stored?.config.ipvs.onStart === 'flush') await this.#table.flush();
      this.#stored = stored;
      await this.#prepareLocalDelivery(stored);
      await this.#loop.reconcileLocked('the agent has started');
      this.#loop.notifyReconciled();
      const settingsDone = this.#reconcileSettings(true);
      if (stored?.config.services.some(({ mark, sourceNat }) => mark !== null || sourceNat)) await settingsDone;
      // No service needs firewall rules, so finish start-up while the firewall rules, timeouts and sync daemons are set
      // up in the background. On a busy host, waiting for the firewall commands could exceed the start-up timeout.
      else settingsDone.catch((error: Error) => this.#logFailure(error));
    });
    this.#loop.start();
  }

  /**
   * Applies a configuration.
   * @returns one message for each change that the kernel rejected
   */
  configure(stored: StoredConfig | null, isReturn = false): Promise<readonly string[]> {
    return this.#loop.runExclusive(async () => {
      await this.#prepareLocalDelivery(stored);
      this.#setConfig(stored, isReturn ? 'return' : 'configuration');
      return this.#reconcileAll('the configuration has changed');
    });
  }

  /**
   * Installs the firewall rules for local delivery before the services are added. A peer may already be forwarding
   * requests to this host, and without the rules the services would send some of them back.
   */
  async #prepareLocalDelivery(stored: StoredConfig | null): Promise<void> {
    const { localDelivery } = this.#options;
    await localDelivery.configure(stored);
    if (stored !== null && localDelivery.rules.length > 0)
      await this.settings.reconcile(stored, this.#internalMarks, true);
  }

  /** The firewall rules of the agent's own IPVS services. A later rule overrides the mark of an earlier one. */
  get #internalMarks(): readonly FwmarkRule[] {
    return [...this.#options.relays.markings(), ...this.#options.localDelivery.rules];
  }

  /** Updates the VRRP roles, which decide whether `only_when_master` services are active. */
  updateRoles(roles: readonly InstanceRole[]): void {
    const hasChanged = this.#masterOnly.updateRoles(roles, this.#stored);
    // More role reports can arrive from the VRRP process during a reconciliation. One queued update is enough, because
    // the update uses the latest roles.
    if (!hasChanged || this.#isRoleChangePending || this.#loop.isStopped) return;
    this.#isRoleChangePending = true;
    this.#loop.runExclusive(() => this.#applyRoleChange()).catch((error: Error) => this.#logFailure(error));
  }

  async #applyRoleChange(): Promise<void> {
    this.#isRoleChangePending = false;
    if (this.#loop.isStopped) return;
    this.#setConfig(this.#stored, 'role');
    await this.#reconcileAll('the VRRP state has changed');
  }

  /** Names of the `only_when_master` services that are inactive because this director is not their MASTER. */
  get standbyServices(): readonly string[] {
    return this.#masterOnly.standbyServices;
  }

  /** Schedules a reconciliation without waiting for it. The cause appears in the journal. */
  scheduleReconcile(cause: string): void {
    this.#loop.schedule(cause);
  }

  /** Schedules a reconciliation for a change of the suspects, of which a lossy network causes many. */
  scheduleSuspects(): void {
    this.#loop.schedulePaced(SUSPECT_CAUSE);
  }

  /** Reconciles the table and waits for the result. */
  reconcile(cause: string): Promise<void> {
    return this.#loop.reconcile(cause);
  }

  /**
   * Reconciles the IPVS table like {@link reconcile}, and also installs any missing firewall mark rules. A new MASTER
   * needs these rules to forward existing connections to the old MASTER.
   */
  async reconcileWithMarks(cause: string): Promise<void> {
    await Promise.all([this.reconcile(cause), this.hasMarks ? undefined : this.#reconcileSettings(true)]);
  }

  /**
   * True if all firewall marks are installed: those for services, and those for forwarding connections to the old
   * MASTER during a hand-over.
   */
  get hasMarks(): boolean {
    return this.#stored !== null && this.settings.hasMarks(this.#stored, this.#internalMarks);
  }

  /** Compares the firewall marks with the kernel now. A burst of calls causes one comparison, and at most one more. */
  checkMarks(): void {
    if (this.settings.makeDue()) this.#reconcileSettings(false).catch((error: Error) => this.#logFailure(error));
  }

  get view(): TableStatus {
    return {
      entries: this.#table.view.entries,
      reconciledMs: this.#reconciledMs,
      errorsSinceMs: this.#hasErrors ? (this.#errorsSinceMs ?? this.#options.clock.now()) : null,
      programmedSinceMs: this.#programmedSinceMs,
      hasMarks: this.settings.hadMarks,
      hearsSync: this.settings.sync?.hears === true,
    };
  }

  get #hasErrors(): boolean {
    return this.#table.view.errors.length + this.settings.errors.length > 0;
  }

  #onReconciled(): void {
    const nowMs = this.#options.clock.now();
    this.#reconciledMs = nowMs;
    this.#errorsSinceMs = this.#hasErrors ? (this.#errorsSinceMs ?? nowMs) : null;
    this.#programmedSinceMs = this.#hasErrors || this.#stored === null ? null : (this.#programmedSinceMs ?? nowMs);
    this.#options.onReconciled();
  }

  get state(): TableView {
    const { view } = this.#table;
    return { ...view, errors: [...view.errors, ...this.settings.errors] };
  }

  /** The desired table of the last reconciliation. */
  get desiredServices(): readonly DesiredService[] {
    return this.#desiredServices;
  }

  #buildDesired(): readonly DesiredService[] {
    if (this.#stored === null) return NO_SERVICES;
    const { checks, relays, localDelivery } = this.#options;
    const inputs = checks.evaluate();
    const { services } = this.#masterOnly.getActiveConfig(this.#stored);
    const internal = [...localDelivery.services, ...relays.services(), ...this.probePaths.services];
    return this.#desiredCache.getTable(services, inputs, (service) => checks.policies.getHealth(service), internal);
  }

  /** Keeps the IPVS services for the given `via: vip` probes in the kernel while `work` runs. Calls must not overlap. */
  async withProbePaths<T>(specs: readonly ProbeSpec[], work: (paths: PathReservations) => Promise<T>): Promise<T> {
    if (specs.length === 0) return work(this.probePaths);
    const install = (wanted: readonly ProbeSpec[]): Promise<void> =>
      this.#loop.runExclusive(() => {
        this.probePaths.setOneTimeProbes(wanted);
        return this.#loop.reconcileLocked(PATH_VERIFICATION_CAUSE);
      });
    try {
      await install(specs);
      return await work(this.probePaths);
    } finally {
      await install([]);
    }
  }

  /**
   * Stops the health checks and the periodic reconciliation.
   * @param isPermanent - true if this is not a restart. The sysctls that were changed temporarily for drains are then
   * restored, and the `on_stop` setting takes effect.
   */
  async stop(isPermanent: boolean): Promise<void> {
    this.#loop.stop();
    this.#options.checks.stop();
    this.#options.localDelivery.stop();
    await this.#loop.runExclusive(async () => {
      if (!isPermanent) return;
      this.#options.setRescheduling(false);
      if (this.#stored?.config.ipvs.onStop === 'flush') await this.#table.clear();
    });
  }

  /**
   * Stores a configuration and configures the probes for it. Probes start only after the IPVS table has been read,
   * because their initial state comes from that table.
   */
  #setConfig(stored: StoredConfig | null, cause: CheckChange['cause']): void {
    const isNew = stored !== null && stored !== this.#stored;
    const renames = isNew ? this.#options.overrides.configure(stored) : NO_RENAMES;
    this.#stored = stored;
    if (!this.#isAdopted) return;
    this.#masterOnly.refresh(stored);
    const config = stored && this.#masterOnly.getActiveConfig(stored);
    const plan = stored && config ? buildProbePlan(config, stored.self) : NO_PROBES;
    this.probePaths.configure(plan, stored);
    this.#options.checks.configure(config, plan, { cause, renames, entries: this.#table.unscaledEntries });
  }

  /**
   * Reads the kernel's existing IPVS table, unless it has already been read.
   * @returns true if the table has been read, which means that it is safe to change the table
   */
  async #adoptKernelTable(): Promise<boolean> {
    if (this.#isAdopted) return true;
    this.#isAdopted = await this.#table.adopt((this.#stored?.config.services.length ?? 0) > 0);
    if (this.#isAdopted) this.#setConfig(this.#stored, 'start');
    return this.#isAdopted;
  }

  async #reconcileAll(cause: string): Promise<readonly string[]> {
    await this.#loop.reconcileLocked(cause);
    await this.#reconcileSettings(true);
    this.#loop.notifyReconciled();
    return this.state.errors;
  }

  /**
   * Reconciles the firewall marks, timeouts and sync daemons. Runs outside the table's lock, so that table updates
   * never wait for firewall commands.
   */
  async #reconcileSettings(isUrgent: boolean): Promise<void> {
    if (this.#stored === null || this.#loop.isStopped) return;
    await this.settings.reconcile(this.#stored, this.#internalMarks, isUrgent);
  }

  #logFailure({ message }: Error): void {
    this.#options.journal.log(
      'error',
      'agent.reconcile_failed',
      `cannot reconcile IPVS with the configuration: ${message}`,
    );
  }

  async #reconcile(reason: string | null): Promise<void> {
    if (!(await this.#adoptKernelTable())) return;
    this.#desiredServices = this.#buildDesired();
    const { entries } = this.#table.view;
    const paced = this.#pacer.pace(this.#desiredServices, entries, this.#options.clock.now());
    await this.#table.reconcile(withFormerWriters(paced, entries), reason);
  }
}
