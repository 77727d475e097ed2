/**
 * The supervisor starts, configures and stops the agent's components: configuration, overrides, IPVS, trackers and the
 * connection to the VRRP process, which manages the VIPs. The API routes call this class.
 */

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { findRenamedInstances } from '../model/config/renamed-instances.ts';
import type { AgentState } from '../model/status/agent-state.ts';
import type { AlertTestReport } from '../model/status/alert-test.ts';
import { StateCollector } from './api/state-collector.ts';
import { type StateStreamOptions, streamState } from './api/state-stream.ts';
import type { VrrpRequests } from './api/vrrp-requests.ts';
import type { Announcer } from './bgp/announcer.ts';
import type { BlockManager } from './blocks/block-manager.ts';
import type { PathProber } from './checks/path-prober.ts';
import type { StoredConfig } from './config/config-schema.ts';
import type { HandOverManager } from './failover/hand-over-manager.ts';
import type { HoldManager } from './failover/takeover-hold-manager.ts';
import type { OverrideManager } from './overrides/override-manager.ts';
import type { ResyncManager } from './resync/resync-manager.ts';
import type { RunningRelease } from './runtime/running-release.ts';
import { Components, type ComponentsOptions } from './supervisor-components.ts';
import type { ToVrrp } from './vrrp/protocol/supervisor-messages.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from './vrrp/protocol/timer-intervals.ts';

/**
 * How long the supervisor waits for the VRRP process when both are being stopped. The VRRP process needs up to 5 s to
 * hand over its MASTER roles.
 */
const VRRP_SHUTDOWN_TIMEOUT_MS = 7_000;
const VRRP_SHUTDOWN_POLL_MS = 20;

export interface SupervisorOptions extends ComponentsOptions {
  /** Path of a marker file. The file exists when systemd stops the agent permanently, but not during a restart. */
  readonly handoverMark: string;
  readonly release: RunningRelease;
}

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #components: Components;
  readonly #stateCollector: StateCollector;
  #isReady = false;
  /** Since when the IPVS table has had no errors, in monotonic ms. Not updated after the supervisor is ready. */
  #programmedSinceMs: number | null = null;
  #reconciledMs: number | null = null;
  /** The configuration that the components were last given. */
  #configured: StoredConfig | null = null;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#components = new Components(options, {
      apply: (stored) => this.#apply(stored),
      onReconciled: () => this.#onReconciled(),
      getReconciledMs: () => this.#reconciledMs,
      getInitialMessages: () => this.#getInitialMessages(),
    });
    this.#stateCollector = new StateCollector(this.#components, options);
  }

  async start(): Promise<void> {
    const { activeConfig, holdManager, ipvsController, notifications, vrrpClient } = this.#components;
    const stored = activeConfig.load();
    this.#configureComponents(stored);
    this.overrides.start(stored, dirname(this.#options.configPath));
    void this.blocks.configure(stored);
    holdManager.configure(stored);
    // Without a readable configuration, the routes stay as they are, like the IPVS table.
    if (stored !== null) this.announcer.configure(stored);
    holdManager.peerSync.start();
    await ipvsController.start(stored);
    this.#configureResync(stored);
    notifications.checkHealthChanges();
    vrrpClient.start();
  }

  async stop(): Promise<void> {
    const { holdManager, ipvsController, trackers, notifications, refusalGuard, vrrpClient } = this.#components;
    const isPermanent = existsSync(this.#options.handoverMark);
    await Promise.all([this.announcer.stop(isPermanent), isPermanent && this.#waitForVrrpShutdown()]);
    holdManager.peerSync.stop();
    this.#configureResync(null);
    vrrpClient.stop();
    trackers.stop();
    await Promise.all([
      notifications.stop(isPermanent),
      ipvsController.stop(isPermanent),
      this.blocks.stop(),
      refusalGuard.stop(),
      isPermanent && this.#waitForLastSyncMessage(),
    ]);
  }

  /**
   * In a reboot, the network goes down after the agent has stopped. The new MASTER would then never learn the last
   * connection, if the kernel still held back its sync message.
   */
  async #waitForLastSyncMessage(): Promise<void> {
    const { clock } = this.#options;
    const { syncedAtMs } = this.handOvers;
    if (syncedAtMs > clock.now()) await new Promise<void>((resolve) => clock.setTimer(syncedAtMs, resolve));
  }

  /**
   * Waits until the VRRP process has stopped all its instances, or until a timeout. This is used when the whole agent
   * stops, so that the last VRRP state changes are notified before the agent's own stop.
   */
  async #waitForVrrpShutdown(): Promise<void> {
    const { clock } = this.#options;
    const { vrrpClient, notifications } = this.#components;
    const endMs = clock.now() + VRRP_SHUTDOWN_TIMEOUT_MS;
    while (vrrpClient.isAlive && !notifications.areStopped && clock.now() < endMs)
      await new Promise<void>((resolve) => clock.setTimer(clock.now() + VRRP_SHUTDOWN_POLL_MS, resolve));
  }

  /**
   * Activates a configuration, and rolls back if that fails.
   * @param options - `allowsOlder` accepts an earlier configuration again, with its old generation
   * @throws HttpError
   */
  install(next: StoredConfig, options?: { readonly allowsOlder: boolean }): Promise<void> {
    return this.#components.activeConfig.install(next, options);
  }

  /** The active configuration with the values of all directors, or null. */
  get saved(): StoredConfig | null {
    return this.#components.activeConfig.saved;
  }

  /**
   * Runs the health checks that have no result yet, without their warm-up delay.
   * @returns the number of these checks
   */
  runNewChecks(): number {
    return this.#components.ipvsController.prober.runNewProbes();
  }

  /** Sends a test alert through every alert channel. */
  testAlerts(): Promise<AlertTestReport> {
    return this.#components.notifications.testAlerts();
  }

  /** Restores the firewall marks and the rules for blocked clients if another program has removed them. */
  checkMarks(): void {
    this.#components.ipvsController.checkMarks();
    this.blocks.checkRules();
  }

  async #apply(next: StoredConfig | null): Promise<readonly string[]> {
    const { holdManager, ipvsController, notifications, trackers, vrrpClient } = this.#components;
    await this.announcer.leave(next);
    this.#configureComponents(next);
    holdManager.prepareJoins(next);
    const [errors] = await Promise.all([ipvsController.configure(next), this.blocks.configure(next)]);
    this.#configureResync(next);
    if (errors.length === 0) this.announcer.configure(next);
    notifications.checkHealthChanges();
    if (errors.length > 0 || next === null) return errors;
    const rejection = await vrrpClient.configure();
    trackers.scheduleUpdate();
    if (rejection !== null) return [`the VRRP process rejected it: ${rejection}`];
    holdManager.releaseObsoleteJoins(next);
    return [];
  }

  /** Call this after IPVS has the configuration, because the kernel binds an entry to its service when it is loaded. */
  #configureResync(stored: StoredConfig | null): void {
    this.#components.resync.configure(stored);
  }

  #configureComponents(stored: StoredConfig | null): void {
    const { handOvers, keyRotation, trackers, notifications } = this.#components;
    handOvers.rename(findRenamedInstances(this.#configured?.config, stored?.config));
    this.#configured = stored;
    this.#options.journal.director = stored?.self ?? '';
    keyRotation.configure(stored);
    this.#components.restraints.configure(stored);
    trackers.configure(stored);
    notifications.configure(stored);
    this.#components.servedListeners.configure(stored?.config ?? null);
  }

  /** The active configuration, or null if the agent has no configuration yet. */
  get stored(): StoredConfig | null {
    return this.#components.activeConfig.stored;
  }

  get overrides(): OverrideManager {
    return this.#components.overrides;
  }

  get announcer(): Announcer {
    return this.#components.announcer;
  }

  get blocks(): BlockManager {
    return this.#components.blocks;
  }

  get pathProber(): PathProber {
    return this.#components.pathProber;
  }

  get holdManager(): HoldManager {
    return this.#components.holdManager;
  }

  get resync(): ResyncManager {
    return this.#components.resync;
  }

  get handOvers(): HandOverManager {
    return this.#components.handOvers;
  }

  /** The methods that pass an operator's requests to the VRRP process. */
  get vrrp(): VrrpRequests {
    return this.#components.vrrp;
  }

  state(): AgentState {
    return this.#stateCollector.collect();
  }

  /**
   * Streams the agent's current state, and then every change to that state.
   * @returns a function that stops the stream
   */
  watch(options: Omit<StateStreamOptions, 'clock' | 'read'>): () => void {
    return streamState({ ...options, clock: this.#options.clock, read: () => this.state() });
  }

  /**
   * Runs each time the IPVS table has been reconciled with the configuration. Checks that the VRRP process is alive,
   * removes expired overrides, blocks and holds, and steps down if a peer is healthier. Also allows the VRRP instances
   * to become MASTER once IPVS and the blocks are programmed and every health check has a first result.
   */
  #onReconciled(): void {
    const { vrrpClient, overrides, holdManager, handOvers, stepDown } = this.#components;
    this.#reconciledMs = this.#options.clock.now();
    vrrpClient.checkLiveness();
    overrides.expire();
    this.blocks.tick();
    holdManager.expire();
    holdManager.updateJoins(vrrpClient.instances);
    handOvers.onReconciled();
    stepDown.evaluate();
    this.#components.refusalGuard.update();
    this.#components.sysctlMonitor.check();
    this.#components.servedListeners.save();
    if (this.#isReady || !this.#checkReadiness() || this.blocks.isPending) return;
    this.#isReady = true;
    vrrpClient.send({ type: 'ready' });
  }

  /**
   * Whether the IPVS table is programmed and the first health check results have arrived. The wait for the results ends
   * after FIRST_RESULTS_TIMEOUT_MS. The wait for the table has no time limit.
   */
  #checkReadiness(): boolean {
    const { ipvsController } = this.#components;
    const nowMs = this.#options.clock.now();
    const isProgrammed = this.stored !== null && ipvsController.view.errors.length === 0;
    this.#programmedSinceMs = isProgrammed ? (this.#programmedSinceMs ?? nowMs) : null;
    return ipvsController.isReady || nowMs - (this.#programmedSinceMs ?? nowMs) >= FIRST_RESULTS_TIMEOUT_MS;
  }

  /**
   * Returns the messages to send to the VRRP process on a new connection. It must read the configuration again, because
   * either process may have been down when the configuration changed.
   */
  #getInitialMessages(): ToVrrp[] {
    const { activeConfig, trackers, holdManager } = this.#components;
    const { stored } = activeConfig;
    return [
      ...(stored === null ? [] : [{ type: 'config', config: {} } as const]),
      trackers.getInitialMessage(),
      holdManager.getInitialMessage(),
      this.#components.restraints.getInitialMessage(),
      ...(this.#isReady ? [{ type: 'ready' } as const] : []),
    ];
  }
}
