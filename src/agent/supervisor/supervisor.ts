/**
 * Starts, configures and stops the agent's components, and chooses what runs after each of their events. The flow is
 * drawn in docs/architecture.md.
 */

import { selectDirectorConfig } from '../../model/config/per-director.ts';
import { findRenamedInstances } from '../../model/config/renamed-instances.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import { formatMetrics } from '../../model/status/metrics.ts';
import { EXPIRED } from '../config/active-config.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { takeSnapshot } from '../decisions/agent-view.ts';
import { findUndoCause, type Serving, type TrialWatch, watchTrial } from '../decisions/trial.ts';
import type { Transition } from '../notify/state-changes.ts';
import { pause } from '../runtime/pause.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { Components, type EventHandlers } from './components.ts';
import { HistoryRecorder } from './history/history-recorder.ts';
import { StateCollector } from './report/state-collector.ts';
import type { SupervisorSystem } from './system.ts';

/**
 * How long the supervisor waits for the VRRP process when both are being stopped. The VRRP process needs up to 5 s to
 * hand over its MASTER roles.
 */
const VRRP_SHUTDOWN_TIMEOUT_MS = 7_000;
const VRRP_SHUTDOWN_POLL_MS = 20;

export class Supervisor {
  readonly system: SupervisorSystem;
  readonly components: Components;
  readonly history: HistoryRecorder;
  readonly #stateCollector: StateCollector;
  /** The configuration that the components were last given. */
  #configured: StoredConfig | null = null;
  #trialWatch: TrialWatch | undefined;

  constructor(system: SupervisorSystem) {
    this.system = system;
    this.components = new Components(system, {
      apply: (stored, isReturn) => this.#apply(stored, isReturn),
      onTrial: () => this.#beginTrial(false),
      onActivated: (stored) => this.#onActivated(stored),
      onReconciled: () => this.#onReconciled(),
      onHealthChange: () => {
        this.components.trackers.scheduleUpdate();
        this.components.notifications.scheduleHealthChanges();
      },
      onPeerSync: () => this.#onPeerSync(),
      onStatusChange: () => this.components.peerSync.broadcast(),
      onHoldChange: () => this.components.roles.updateHolds(),
      onResyncEnd: () => this.#updateRoles(),
      vrrp: this.#createVrrpHandlers(),
    });
    this.#stateCollector = new StateCollector(this.components, system);
    this.history = new HistoryRecorder(system, this.components, () => this.state());
  }

  async start(): Promise<void> {
    const { activeConfig, peerSync, ipvsController, notifications, vrrpClient } = this.components;
    this.history.start();
    const isReturn = activeConfig.load();
    const { stored } = activeConfig;
    this.#configureComponents(stored);
    this.components.overrides.start(stored, this.system.stateFolder);
    void this.components.blocks.configure(stored);
    this.#onActivated(stored);
    // Without a readable configuration, the routes stay as they are, like the IPVS table.
    if (stored !== null) this.components.announcer.configure(stored);
    peerSync.start();
    await ipvsController.start(stored);
    if (isReturn) this.components.checks.prober.runNewProbes(true);
    if (activeConfig.trial !== null) this.#beginTrial(true);
    this.#configureCopies(stored);
    notifications.checkHealthChanges();
    vrrpClient.start();
  }

  async stop(): Promise<void> {
    const { peerSync, ipvsController, trackers, notifications, roles, vrrpClient } = this.components;
    const isPermanent = this.system.fs.existsSync(this.system.handoverMark);
    await Promise.all([this.components.announcer.stop(isPermanent), isPermanent && this.#waitForVrrpShutdown()]);
    peerSync.stop();
    this.components.resync.configure(null);
    vrrpClient.stop();
    trackers.stop();
    await Promise.all([
      notifications.stop(isPermanent),
      ipvsController.stop(isPermanent),
      this.components.blocks.stop(),
      this.components.sessions.stop(),
      roles.stop(),
      isPermanent && this.components.hostMonitor.firewall.close(),
      isPermanent && this.#waitForLastSyncMessage(),
    ]);
    this.history.stop();
  }

  /**
   * In a reboot, the network goes down after the agent has stopped. The new MASTER would then never learn the last
   * connection, if the kernel still held back its sync message.
   */
  async #waitForLastSyncMessage(): Promise<void> {
    const { clock } = this.system;
    const { syncedAtMs } = this.components.handOvers;
    if (syncedAtMs > clock.now()) await pause(clock, syncedAtMs - clock.now());
  }

  /**
   * Waits until the VRRP process has stopped all its instances, or until a timeout. This is used when the whole agent
   * stops, so that the last VRRP state changes are notified before the agent's own stop.
   */
  async #waitForVrrpShutdown(): Promise<void> {
    const { clock } = this.system;
    const { vrrpClient, notifications } = this.components;
    const endMs = clock.now() + VRRP_SHUTDOWN_TIMEOUT_MS;
    while (vrrpClient.isAlive && !notifications.areStopped && clock.now() < endMs)
      await pause(clock, VRRP_SHUTDOWN_POLL_MS);
  }

  /** Restores the firewall marks and the rules for blocked clients if another program has removed them. */
  checkMarks(): void {
    this.components.ipvsController.checkMarks();
    this.components.blocks.checkRules();
  }

  async #apply(next: StoredConfig | null, isReturn: boolean): Promise<readonly string[]> {
    const { holdManager, ipvsController, notifications, trackers, vrrpClient } = this.components;
    await this.components.announcer.leave(next);
    this.#configureComponents(next);
    holdManager.prepareJoins(next);
    const [errors] = await Promise.all([
      ipvsController.configure(next, isReturn),
      this.components.blocks.configure(next),
    ]);
    this.#configureCopies(next);
    if (errors.length === 0) this.components.announcer.configure(next);
    notifications.checkHealthChanges();
    if (errors.length > 0 || next === null) return errors;
    const rejection = await vrrpClient.configure();
    trackers.scheduleUpdate();
    if (rejection !== null) return [`the VRRP process rejected it: ${rejection}`];
    holdManager.releaseObsoleteJoins(next);
    return [];
  }

  /** Call this after IPVS has the configuration, because the kernel binds an entry to its service when it is loaded. */
  #configureCopies(stored: StoredConfig | null): void {
    this.components.sessions.configure(stored);
    this.components.resync.configure(stored);
  }

  #configureComponents(stored: StoredConfig | null): void {
    const { handOvers, keyRotation, trackers, notifications } = this.components;
    handOvers.rename(findRenamedInstances(this.#configured?.config, stored?.config));
    this.#configured = stored;
    this.system.journal.director = stored?.self ?? '';
    keyRotation.configure(stored);
    trackers.configure(stored);
    notifications.configure(stored);
    this.components.servedListeners.configure(stored?.config ?? null);
  }

  /** The active configuration, or null if the agent has no configuration yet. */
  get stored(): StoredConfig | null {
    return this.components.activeConfig.stored;
  }

  state(): AgentState {
    return this.#stateCollector.collect();
  }

  metrics(): string {
    return formatMetrics(this.state(), this.system.readProcessUsage());
  }

  #onActivated(stored: StoredConfig | null): void {
    const { activeConfig, checks, holdManager, peerSync } = this.components;
    const confirmed = activeConfig.trial?.confirmed;
    if (confirmed === undefined) checks.forgetResults();
    const own = confirmed && { config: selectDirectorConfig(confirmed.config, confirmed.self), self: confirmed.self };
    checks.resets.confirmed = own?.config;
    checks.confirmedChecks.confirmed = own;
    holdManager.configure(stored);
    peerSync.configure(stored, confirmed?.generation);
  }

  #beginTrial(isAtStart: boolean): void {
    const { view, checks, roles, announcer } = this.components;
    // The ranks can be up to a second old, and would then hide the fault that this trial repairs.
    this.#trialWatch = undefined;
    roles.updateRoles();
    announcer.update();
    if (!isAtStart) checks.resets.confirmed = this.stored?.config;
    checks.rememberResults(isAtStart);
    this.#trialWatch = watchTrial(takeSnapshot(view), this.#serving);
  }

  get #serving(): Serving {
    const { announcer, roles } = this.components;
    const ranks = new Map([...roles.roles.map(({ group, rank }) => [group.id, rank] as const), ...announcer.ranks]);
    return { announced: announcer.announcedVips, ranks };
  }

  #updateTrial(): void {
    const { activeConfig } = this.components;
    const { trial } = activeConfig;
    if (trial === null || this.#trialWatch === undefined || activeConfig.isChanging) return;
    const [view, serving] = [takeSnapshot(this.components.view), this.#serving];
    this.#trialWatch = watchTrial(view, serving, this.#trialWatch);
    const cause =
      view.nowMs >= trial.untilMs ? EXPIRED : findUndoCause(view, serving, trial.confirmed, this.#trialWatch);
    if (cause === undefined) return;
    activeConfig.undo(cause).catch(({ message }: Error) => {
      this.system.journal.log('error', 'agent.reconcile_failed', `cannot undo the trial: ${message}`);
    });
  }

  #onReconciled(): void {
    const { vrrpClient, overrides, blocks, holdManager, handOvers, roles } = this.components;
    this.#shareWriters();
    vrrpClient.checkLiveness();
    overrides.expire();
    blocks.tick();
    holdManager.expire();
    handOvers.onReconciled();
    this.components.sessions.update();
    this.components.hostMonitor.check(this.stored);
    roles.updateRoles();
    roles.updateGuard();
    this.components.servedListeners.save();
    this.components.notifications.checkConditions();
    roles.updateReadiness();
    this.#updateTrial();
    this.history.update();
  }

  #shareWriters(): void {
    const { writers, checks, peerSync } = this.components;
    if (writers.install(checks.policies.listWriters())) {
      peerSync.broadcast();
      this.#followWriters();
    }
    writers.save();
  }

  #followWriters(): void {
    const { writers, ipvsController } = this.components;
    if (writers.hasNews()) ipvsController.scheduleReconcile('there is news about a writer');
  }

  #onPeerSync(): void {
    const { roles, keyRotation, resync } = this.components;
    this.#followWriters();
    keyRotation.advance();
    this.components.sessions.update();
    resync.update();
    this.#updateRoles();
    roles.updateHolds();
    roles.updateReclaims();
    this.#updateTrial();
  }

  #updateRoles(): void {
    const { view, isolation, roles } = this.components;
    isolation.update(takeSnapshot(view), this.system);
    roles.updateRoles();
  }

  #createVrrpHandlers(): EventHandlers['vrrp'] {
    const { journal } = this.system;
    const transitions: Transition[] = [];
    return {
      onConnect: () => this.#onVrrpConnect(),
      onTransition: (transition) => {
        transitions.push(transition);
        this.components.notifications.onTransition(transition);
        this.components.handOvers.onTransition(transition);
      },
      onFirstReport: (instances) => {
        this.components.notifications.onConnected(instances);
        this.components.peerSync.broadcast();
      },
      onRelay: ({ instance, to }) => this.components.handOvers.prepareRelay(instance, to),
      onHandOver: (handOver) => this.components.handOvers.recordHandOver(handOver),
      onLowerPriority: (event) => this.components.notifications.onLowerPriority(event),
      onReport: (instances) => this.#onVrrpReport(instances, transitions.splice(0)),
      onAlive: (alive) => {
        if (alive) journal.log('info', 'vrrp.process_up', 'the VRRP process is responding');
        else journal.log('error', 'vrrp.process_down', 'the VRRP process is not responding');
        this.components.peerSync.broadcast();
      },
    };
  }

  #onVrrpConnect(): void {
    const { vrrpClient, trackers, roles } = this.components;
    // Either process may have been down when the configuration changed.
    if (this.stored !== null) vrrpClient.send({ type: 'config', config: {} });
    trackers.publish();
    roles.updateHolds();
    this.#updateRoles();
    roles.publishReadiness();
  }

  #onVrrpReport(instances: readonly InstanceReport[], transitions: readonly Transition[]): void {
    const { ipvsController, localDelivery, handOvers, notifications, peerSync, roles, resync } = this.components;
    ipvsController.updateRoles(instances);
    localDelivery.updateRoles(instances);
    handOvers.onReport(instances);
    notifications.onReport(instances);
    if (transitions.length === 0) {
      // The peers must learn of a tracker at once, because they wait only briefly before they rely on this director.
      if (instances.some(({ trackers }) => trackers?.some(({ onFail }) => onFail))) roles.updateRoles();
      roles.updateHolds();
      return;
    }
    peerSync.broadcast();
    roles.updateGuard();
    resync.onTransitions(transitions);
    this.components.sessions.update(transitions.some(({ to }) => to === 'MASTER'));
  }
}
