/**
 * Runs the health checks and computes the desired IPVS table from their results and the operator's weight overrides.
 * Then updates the kernel's table to match. The decision logic, which does no I/O, is in ipvs/table and checks/health.
 */

import { NO_RENAMES } from '../../model/config/renames.ts';
import { CheckEvents } from '../checks/check-events.ts';
import { buildProbePlan, NO_PROBES, type ProbeSpec } from '../checks/health/probes-from-config.ts';
import { buildInitialStates, snapshotHealth } from '../checks/initial-probe-state.ts';
import { Prober } from '../checks/prober.ts';
import type { Probe } from '../checks/probes/probe-factory.ts';
import { createViaVipProbe, type PathReservations } from '../checks/probes/via-vip-probe.ts';
import { ServicePolicies, type ServicePoliciesOptions } from '../checks/service-health-evaluator.ts';
import { ProbePaths } from '../checks/via-vip-probe-routing.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { OverrideStore } from '../overrides/override-store.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { LocalDelivery } from './local-delivery.ts';
import { MasterOnlyServices } from './master-only-services.ts';
import { RECONCILE_INTERVAL_MS, ReconcileLoop } from './reconcile-loop.ts';
import { SettingsReconciler } from './settings-reconciler.ts';
import type { SyncLoad } from './sync-message-size.ts';
import type { DesiredService, TableInputs } from './table/desired-table.ts';
import { DesiredTableCache } from './table/desired-table-cache.ts';
import { isReservedMark } from './table/failover-connection-relay.ts';
import type { FwmarkRule } from './table/fwmark-rules.ts';
import type { InstanceRole } from './table/inactive-master-only-services.ts';
import { findOverride } from './table/weight-override.ts';
import {
  PATH_VERIFICATION_CAUSE,
  TableReconciler,
  type TableReconcilerOptions,
  type TableView,
} from './table-reconciler.ts';

export interface IpvsControllerOptions extends Runtime {
  readonly ipvs: Ipvs;
  readonly firewall: Firewall;
  readonly createProbe: (spec: ProbeSpec) => Probe;
  readonly overrides: OverrideStore;
  readonly ownershipPath: string;
  /** File that stores the firewall marks and source ports assigned to `via: vip` probes. */
  readonly leasesPath: string;
  readonly policy: Pick<ServicePoliciesOptions, 'getNotifiedQuorum' | 'onEvent' | 'onSummary' | 'onEvaluated'>;
  /**
   * Extra IPVS services and firewall marks that forward existing connections to the old MASTER during a planned
   * hand-over.
   */
  readonly relays: {
    readonly services: () => readonly DesiredService[];
    readonly markings: () => readonly FwmarkRule[];
  };
  readonly localDelivery: Pick<LocalDelivery, 'configure' | 'stop' | 'services' | 'rules'>;
  readonly withConnectionExpiry: TableReconcilerOptions['withConnectionExpiry'];
  readonly setRescheduling: TableReconcilerOptions['setRescheduling'];
  readonly hashTables?: TableReconcilerOptions['hashTables'];
  readonly getSyncLoad?: () => SyncLoad;
  readonly onHealthChange: () => void;
  /** Called after every reconciliation. */
  readonly onReconciled: () => void;
}

const NO_SERVICES: readonly DesiredService[] = [];

export class IpvsController {
  readonly prober: Prober;
  readonly policies: ServicePolicies;
  readonly #options: IpvsControllerOptions;
  readonly #table: TableReconciler;
  readonly #probePaths: ProbePaths;
  readonly #settings: SettingsReconciler;
  readonly #loop: ReconcileLoop;
  readonly #masterOnly = new MasterOnlyServices(() => this.#table.view.entries);
  readonly #desiredCache = new DesiredTableCache();
  #stored: StoredConfig | null = null;
  #desiredServices: readonly DesiredService[] = [];
  #skipsJitter = false;
  /** True while a VRRP role change is queued and not yet applied. */
  #isRoleChangePending = false;
  /** True once the IPVS table has been read for the first time. */
  #isAdopted = false;

  constructor(options: IpvsControllerOptions) {
    const { clock, random, journal, createProbe } = options;
    const wall = (): number => clock.wall();
    this.#options = options;
    this.#table = new TableReconciler({
      ...options,
      withdrawn: () => this.#masterOnly.getWithdrawnKeys(this.#stored),
      isInternal: (id) => id.kind === 'mark' && this.#stored !== null && isReservedMark(this.#stored.config, id.mark),
    });
    this.#probePaths = new ProbePaths({
      ...options,
      lameDucks: () => this.#masterOnly.lameDucks,
      changes: () => this.#table.internalChangeCount,
    });
    this.#settings = new SettingsReconciler({ ...options, retryMs: RECONCILE_INTERVAL_MS });
    this.#loop = new ReconcileLoop({
      clock,
      countDestinations: () => this.#desiredServices.reduce((sum, { destinations }) => sum + destinations.length, 0),
      onReconciled: options.onReconciled,
      reconcile: (reason) => this.#reconcile(reason),
      onTick: () => void this.#reconcileSettings(false).catch((error: Error) => this.#logFailure(error)),
      onFailure: (error) => this.#logFailure(error),
    });
    const checkEvents = new CheckEvents(journal, () => this.prober.plan);
    // Skip the random delay before the first probe after a role change, so that a new MASTER probes immediately.
    const jitter = (): number => (this.#skipsJitter ? 0 : random());
    this.prober = new Prober({
      clock,
      random: jitter,
      createProbe: (spec) =>
        spec.path === undefined ? createProbe(spec) : createViaVipProbe(spec, this.#probePaths, createProbe),
      shouldDamp: ({ key }) =>
        !this.prober.plan.users.get(key)?.some(({ service }) => this.policies.hasLostQuorum(service)),
      isDrained: ({ key }) =>
        (this.prober.plan.users.get(key) ?? []).every(
          ({ realserver, service }) => findOverride(options.overrides.all, realserver, service, wall())?.weight === 0,
        ),
      onHealthChange: (...change) => {
        this.scheduleReconcile(checkEvents.logHealthChange(...change));
        options.onHealthChange();
      },
      onWeightChange: (...change) => {
        const cause = checkEvents.logWeightChange(...change);
        if (cause !== null) this.scheduleReconcile(cause);
      },
    });
    const { overrides, policy } = options;
    this.policies = new ServicePolicies({ ...policy, clock, prober: this.prober, overrides: () => overrides.all });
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
  configure(stored: StoredConfig | null): Promise<readonly string[]> {
    return this.#loop.runExclusive(async () => {
      await this.#prepareLocalDelivery(stored);
      this.#setConfig(stored);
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
      await this.#settings.reconcile(stored, this.#internalMarks, true);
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
    this.#skipsJitter = true;
    try {
      this.#setConfig(this.#stored);
    } finally {
      this.#skipsJitter = false;
    }
    await this.#reconcileAll('the VRRP role has changed');
  }

  /** Names of the `only_when_master` services that are inactive because this director is not their MASTER. */
  get standbyServices(): readonly string[] {
    return this.#masterOnly.standbyServices;
  }

  /** Schedules a reconciliation without waiting for it. The cause appears in the journal. */
  scheduleReconcile(cause: string): void {
    this.#loop.schedule(cause);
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
    return this.#stored !== null && this.#settings.hasMarks(this.#stored, this.#internalMarks);
  }

  /** Compares the firewall marks with the kernel now. A burst of calls causes one comparison, and at most one more. */
  checkMarks(): void {
    if (this.#settings.makeDue()) this.#reconcileSettings(false).catch((error: Error) => this.#logFailure(error));
  }

  get view(): TableView {
    const { view } = this.#table;
    return { ...view, errors: [...view.errors, ...this.#settings.errors] };
  }

  /** State of the kernel's connection sync daemons, or null if none are needed. */
  get sync(): SettingsReconciler['sync'] {
    return this.#settings.sync;
  }

  get isSyncBusy(): boolean {
    return this.#settings.isSyncBusy;
  }

  get alarms(): string[] {
    return this.#settings.alarms;
  }

  /** The desired table of the last reconciliation. */
  get desiredServices(): readonly DesiredService[] {
    return this.#desiredServices;
  }

  /**
   * Builds the desired IPVS table. Evaluate the service policies (quorum, fail-open, sorry server, slow start) before
   * calling this method.
   */
  #buildDesired(): readonly DesiredService[] {
    if (this.#stored === null) return NO_SERVICES;
    const { clock, overrides, relays, localDelivery } = this.#options;
    const nowMs = clock.now();
    const { services } = this.#masterOnly.getActiveConfig(this.#stored);
    const inputs: TableInputs = {
      getHealth: (service, realserver) => {
        const { sinceMs, ...health } = this.prober.getCombinedHealth(this.policies.getProbeKeys(service, realserver));
        return { ...health, forMs: nowMs - sinceMs };
      },
      policy: (service) => this.policies.getPolicy(service, nowMs),
      overrides: overrides.all,
      wallMs: clock.wall(),
    };
    const internalServices = [...localDelivery.services, ...relays.services(), ...this.#probePaths.services];
    return this.#desiredCache.getTable(
      services,
      inputs,
      (service) => this.policies.getHealth(service),
      internalServices,
    );
  }

  /** Keeps the IPVS services for the given `via: vip` probes in the kernel while `work` runs. Calls must not overlap. */
  async withProbePaths<T>(specs: readonly ProbeSpec[], work: (paths: PathReservations) => Promise<T>): Promise<T> {
    if (specs.length === 0) return work(this.#probePaths);
    const install = (wanted: readonly ProbeSpec[]): Promise<void> =>
      this.#loop.runExclusive(() => {
        this.#probePaths.setOneTimeProbes(wanted);
        return this.#loop.reconcileLocked(PATH_VERIFICATION_CAUSE);
      });
    try {
      await install(specs);
      return await work(this.#probePaths);
    } finally {
      await install([]);
    }
  }

  /** Reasons why `via: vip` checks cannot run, one message each. */
  get probePathProblems(): readonly string[] {
    return this.#probePaths.problems;
  }

  /** True once the services are in the kernel's IPVS table and every check has an initial result. */
  get isReady(): boolean {
    return this.#stored !== null && this.#isAdopted && this.view.errors.length === 0 && !this.prober.awaitsFirstResults;
  }

  /**
   * Stops the health checks and the periodic reconciliation.
   * @param isPermanent - true if this is not a restart. The sysctls that were changed temporarily for drains are then
   * restored, and the `on_stop` setting takes effect.
   */
  async stop(isPermanent: boolean): Promise<void> {
    this.#loop.stop();
    this.prober.stop();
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
  #setConfig(stored: StoredConfig | null, isStart = false): void {
    const isNew = stored !== null && stored !== this.#stored;
    const renames = isNew ? this.#options.overrides.configure(stored) : NO_RENAMES;
    this.#stored = stored;
    if (!this.#isAdopted) return;
    const { entries } = this.#table.view;
    this.#masterOnly.refresh(stored);
    const config = stored && this.#masterOnly.getActiveConfig(stored);
    this.policies.configure(config, entries, renames);
    if (stored === null || config === null) {
      this.#probePaths.configure(NO_PROBES, null);
      this.prober.configure(NO_PROBES);
      return;
    }
    const plan = buildProbePlan(config, stored.self);
    this.#probePaths.configure(plan, stored);
    // Only new probes need an initial state, so only their services are examined.
    const newKeys = [...plan.probes.keys()].filter((key) => this.prober.getState(key) === undefined);
    const names = new Set(newKeys.flatMap((key) => plan.users.get(key) ?? []).map(({ service }) => service));
    const services = config.services.filter(({ name }) => names.has(name));
    const destinations = plan.destinations.filter(({ service }) => names.has(service));
    const getPrevious =
      isStart || names.size === 0 ? null : snapshotHealth(this.prober, this.#options.clock.now(), renames);
    this.prober.configure(
      plan,
      buildInitialStates({ ...config, services }, { ...plan, destinations }, entries, getPrevious),
    );
  }

  /**
   * Reads the kernel's existing IPVS table, unless it has already been read.
   * @returns true if the table has been read, which means that it is safe to change the table
   */
  async #adoptKernelTable(): Promise<boolean> {
    if (this.#isAdopted) return true;
    this.#isAdopted = await this.#table.adopt((this.#stored?.config.services.length ?? 0) > 0);
    if (this.#isAdopted) this.#setConfig(this.#stored, true);
    return this.#isAdopted;
  }

  async #reconcileAll(cause: string): Promise<readonly string[]> {
    await this.#loop.reconcileLocked(cause);
    await this.#reconcileSettings(true);
    this.#loop.notifyReconciled();
    return this.view.errors;
  }

  /**
   * Reconciles the firewall marks, timeouts and sync daemons. Runs outside the table's lock, so that table updates
   * never wait for firewall commands.
   */
  async #reconcileSettings(isUrgent: boolean): Promise<void> {
    if (this.#stored === null || this.#loop.isStopped) return;
    await this.#settings.reconcile(this.#stored, this.#internalMarks, isUrgent);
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
    this.policies.evaluate();
    this.#desiredServices = this.#buildDesired();
    await this.#table.reconcile(this.#desiredServices, reason);
  }
}
