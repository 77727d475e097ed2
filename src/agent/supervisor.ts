/**
 * The supervisor starts, configures and stops the agent's components: configuration, overrides, IPVS, trackers and the
 * connection to the VRRP process, which manages the VIPs. The API routes call this class.
 */

import { findRenamedInstances } from '../model/config/renamed-instances.ts';
import type { AgentState } from '../model/status/agent-state.ts';
import { formatMetrics } from '../model/status/metrics.ts';
import { StateCollector } from './api/state-collector.ts';
import type { StoredConfig } from './config/config-schema.ts';
import { pause } from './runtime/pause.ts';
import { Components } from './supervisor-components.ts';
import type { SupervisorSystem } from './supervisor-system.ts';
import type { ToVrrp } from './vrrp/protocol/supervisor-messages.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from './vrrp/protocol/timer-intervals.ts';

/**
 * How long the supervisor waits for the VRRP process when both are being stopped. The VRRP process needs up to 5 s to
 * hand over its MASTER roles.
 */
const VRRP_SHUTDOWN_TIMEOUT_MS = 7_000;
const VRRP_SHUTDOWN_POLL_MS = 20;

export class Supervisor {
  readonly system: SupervisorSystem;
  readonly components: Components;
  readonly #stateCollector: StateCollector;
  #isReady = false;
  /** Since when the IPVS table has had no errors, in monotonic ms. Not updated after the supervisor is ready. */
  #programmedSinceMs: number | null = null;
  #reconciledMs: number | null = null;
  /** The configuration that the components were last given. */
  #configured: StoredConfig | null = null;

  constructor(system: SupervisorSystem) {
    this.system = system;
    this.components = new Components(system, {
      apply: (stored) => this.#apply(stored),
      onReconciled: () => this.#onReconciled(),
      getReconciledMs: () => this.#reconciledMs,
      getInitialMessages: () => this.#getInitialMessages(),
    });
    this.#stateCollector = new StateCollector(this.components, system);
  }

  async start(): Promise<void> {
    const { activeConfig, holdManager, peerSync, ipvsController, notifications, vrrpClient } = this.components;
    const stored = activeConfig.load();
    this.#configureComponents(stored);
    this.components.overrides.start(stored, this.system.stateFolder);
    void this.components.blocks.configure(stored);
    holdManager.configure(stored);
    peerSync.configure(stored);
    // Without a readable configuration, the routes stay as they are, like the IPVS table.
    if (stored !== null) this.components.announcer.configure(stored);
    peerSync.start();
    await ipvsController.start(stored);
    this.#configureResync(stored);
    notifications.checkHealthChanges();
    vrrpClient.start();
  }

  async stop(): Promise<void> {
    const { peerSync, ipvsController, trackers, notifications, refusalGuard, vrrpClient } = this.components;
    const isPermanent = this.system.fs.existsSync(this.system.handoverMark);
    await Promise.all([this.components.announcer.stop(isPermanent), isPermanent && this.#waitForVrrpShutdown()]);
    peerSync.stop();
    this.#configureResync(null);
    vrrpClient.stop();
    trackers.stop();
    await Promise.all([
      notifications.stop(isPermanent),
      ipvsController.stop(isPermanent),
      this.components.blocks.stop(),
      refusalGuard.stop(),
      isPermanent && this.#waitForLastSyncMessage(),
    ]);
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

  async #apply(next: StoredConfig | null): Promise<readonly string[]> {
    const { holdManager, ipvsController, notifications, trackers, vrrpClient } = this.components;
    await this.components.announcer.leave(next);
    this.#configureComponents(next);
    holdManager.prepareJoins(next);
    const [errors] = await Promise.all([ipvsController.configure(next), this.components.blocks.configure(next)]);
    this.#configureResync(next);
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
  #configureResync(stored: StoredConfig | null): void {
    this.components.resync.configure(stored);
  }

  #configureComponents(stored: StoredConfig | null): void {
    const { handOvers, keyRotation, trackers, notifications } = this.components;
    handOvers.rename(findRenamedInstances(this.#configured?.config, stored?.config));
    this.#configured = stored;
    this.system.journal.director = stored?.self ?? '';
    keyRotation.configure(stored);
    this.components.restraints.configure(stored);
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

  /**
   * Runs each time the IPVS table has been reconciled with the configuration. Checks that the VRRP process is alive,
   * removes expired overrides, blocks and holds, and steps down if a peer is healthier. Also allows the VRRP instances
   * to become MASTER once IPVS and the blocks are programmed and every health check has a first result.
   */
  #onReconciled(): void {
    const { vrrpClient, overrides, holdManager, handOvers, stepDown } = this.components;
    this.#reconciledMs = this.system.clock.now();
    vrrpClient.checkLiveness();
    overrides.expire();
    this.components.blocks.tick();
    holdManager.expire();
    holdManager.updateJoins(vrrpClient.instances);
    handOvers.onReconciled();
    stepDown.evaluate();
    this.components.refusalGuard.update();
    this.components.sysctlMonitor.check();
    this.components.servedListeners.save();
    if (this.#isReady || !this.#checkReadiness() || this.components.blocks.isPending) return;
    this.#isReady = true;
    vrrpClient.send({ type: 'ready' });
  }

  /**
   * Whether the IPVS table is programmed and the first health check results have arrived. The wait for the results ends
   * after FIRST_RESULTS_TIMEOUT_MS. The wait for the table has no time limit.
   */
  #checkReadiness(): boolean {
    const { ipvsController } = this.components;
    const nowMs = this.system.clock.now();
    const isProgrammed = this.stored !== null && ipvsController.view.errors.length === 0;
    this.#programmedSinceMs = isProgrammed ? (this.#programmedSinceMs ?? nowMs) : null;
    return ipvsController.isReady || nowMs - (this.#programmedSinceMs ?? nowMs) >= FIRST_RESULTS_TIMEOUT_MS;
  }

  /**
   * Returns the messages to send to the VRRP process on a new connection. It must read the configuration again, because
   * either process may have been down when the configuration changed.
   */
  #getInitialMessages(): ToVrrp[] {
    const { activeConfig, trackers, holdManager } = this.components;
    const { stored } = activeConfig;
    return [
      ...(stored === null ? [] : [{ type: 'config', config: {} } as const]),
      trackers.getInitialMessage(),
      holdManager.getInitialMessage(),
      this.components.restraints.getInitialMessage(),
      ...(this.#isReady ? [{ type: 'ready' } as const] : []),
    ];
  }
}
