/** Creates the supervisor's components and connects them to each other. */

import { listIpvsSysctls } from '../model/config/connection-sync.ts';
import { listMasterVips, VrrpRequests } from './api/vrrp-requests.ts';
import { Announcer } from './bgp/announcer.ts';
import type { AgentObservation } from './bgp/situation-reader.ts';
import { BlockManager } from './blocks/block-manager.ts';
import { HealthChecks } from './checks/health-checks.ts';
import { PathProber } from './checks/path-prober.ts';
import { createViaVipProbe } from './checks/probes/via-vip-probe.ts';
import { ServedListeners } from './checks/served-listeners.ts';
import { ActiveConfig } from './config/active-config.ts';
import type { StoredConfig } from './config/config-schema.ts';
import { AutomaticStepDown } from './failover/automatic-step-down.ts';
import { HandOverManager } from './failover/hand-over-manager.ts';
import { KeyRotator } from './failover/hmac-key-rotation.ts';
import { RefusalGuard } from './failover/refusal-guard.ts';
import { RestraintManager } from './failover/restraint-manager.ts';
import { HoldManager } from './failover/takeover-hold-manager.ts';
import { Trackers } from './failover/trackers.ts';
import { VrrpClient } from './failover/vrrp-client.ts';
import { createRescheduleSwitch, withConnectionExpiry, withoutConnectionExpiry } from './ipvs/expire-connections.ts';
import { HashTableKeeper } from './ipvs/hash-table-keeper.ts';
import { IpvsController } from './ipvs/ipvs-controller.ts';
import { LocalDelivery } from './ipvs/local-delivery.ts';
import { SysctlMonitor } from './ipvs/sysctl-monitor.ts';
import { TemporarySysctls } from './ipvs/temporary-sysctls.ts';
import { NotificationDispatcher } from './notify/dispatcher.ts';
import { OverrideManager } from './overrides/override-manager.ts';
import { OverrideStore } from './overrides/override-store.ts';
import { PeerSync } from './peer-sync/peer-sync.ts';
import { ResyncManager } from './resync/resync-manager.ts';
import type { SupervisorSystem } from './supervisor-system.ts';
import type { FromVrrp, ToVrrp } from './vrrp/protocol/supervisor-messages.ts';

/** Callbacks that the supervisor provides for tasks that involve several of its components. */
export interface SupervisorHooks {
  /**
   * Applies a configuration, or no configuration if null.
   * @returns the errors from the kernel and the VRRP process
   */
  readonly apply: (stored: StoredConfig | null) => Promise<readonly string[]>;
  /** Called after every reconciliation. */
  readonly onReconciled: () => void;
  /** Returns when the last reconciliation ended, in monotonic ms, or null before the first one. */
  readonly getReconciledMs: () => number | null;
  /** Returns the messages to send to the VRRP process each time the supervisor connects to it. */
  readonly getInitialMessages: () => ToVrrp[];
}

export class Components {
  readonly activeConfig: ActiveConfig;
  readonly overrides: OverrideManager;
  readonly blocks: BlockManager;
  readonly peerSync: PeerSync;
  readonly holdManager: HoldManager;
  readonly resync: ResyncManager;
  readonly restraints: RestraintManager;
  readonly refusalGuard: RefusalGuard;
  readonly stepDown: AutomaticStepDown;
  readonly keyRotation: KeyRotator;
  readonly checks: HealthChecks;
  readonly ipvsController: IpvsController;
  readonly pathProber: PathProber;
  readonly trackers: Trackers;
  readonly vrrpClient: VrrpClient;
  /** Forwards operator requests to the VRRP process. */
  readonly vrrp: VrrpRequests;
  readonly notifications: NotificationDispatcher;
  readonly handOvers: HandOverManager;
  readonly temporarySysctls: TemporarySysctls;
  readonly sysctlMonitor: SysctlMonitor;
  readonly localDelivery: LocalDelivery;
  readonly servedListeners: ServedListeners;
  readonly announcer: Announcer;
  readonly #hashTables: HashTableKeeper;

  constructor(options: SupervisorSystem, hooks: SupervisorHooks) {
    const { journal, stateFolder } = options;
    const config = () => this.activeConfig.stored?.config ?? null;
    const send = (message: ToVrrp): boolean => this.vrrpClient.send(message);
    const overrideStore = new OverrideStore({ ...options, folder: stateFolder });
    this.temporarySysctls = this.#createTemporarySysctls(options);
    this.sysctlMonitor = new SysctlMonitor(options, (name) => this.temporarySysctls.readPermanent(name));
    this.activeConfig = new ActiveConfig({
      ...options,
      apply: hooks.apply,
      onConfirmed: (stored) => {
        this.holdManager.configure(stored);
        this.peerSync.configure(stored);
      },
    });
    this.servedListeners = new ServedListeners(options, stateFolder);
    this.localDelivery = this.#createLocalDelivery(options);
    this.#hashTables = this.#createHashTables(options);
    this.announcer = this.#createAnnouncer(options, hooks);
    this.checks = this.#createChecks(options, overrideStore);
    this.ipvsController = this.#createIpvsController(options, overrideStore, hooks);
    const { prober } = this.checks;
    this.pathProber = this.#createPathProber(options);
    this.overrides = new OverrideManager({
      ...options,
      store: overrideStore,
      config,
      apply: (cause) => this.ipvsController.reconcile(cause),
      isAnyPeerOutOfSync: () => this.peerSync.isAnyPeerOutOfSync,
      onChange: () => this.peerSync.broadcast(),
    });
    this.blocks = new BlockManager({ ...options, onChange: () => this.peerSync.broadcast() });
    this.stepDown = this.#createStepDown(options);
    this.peerSync = this.#createPeerSync(options, overrideStore);
    const getDeferrals = () => this.stepDown.deferrals;
    this.holdManager = new HoldManager({ ...options, peerSync: this.peerSync, send, getDeferrals });
    this.resync = this.#createResync(options);
    this.restraints = this.#createRestraints(options);
    this.refusalGuard = new RefusalGuard({
      ...options,
      config,
      reports: () => this.vrrpClient.instances,
      isUnproven: (instance) => this.restraints.isUnproven(instance),
      failsAllChecks: () => prober.failsAll,
    });
    this.keyRotation = new KeyRotator({
      ...options,
      paths: { hmacState: `${stateFolder}/hmac.json`, lastGood: `${stateFolder}/last-good.json` },
      send,
      peerHasConfig: (director, stored) => this.peerSync.peerHasConfig(director, stored),
      reports: () => this.vrrpClient.instances,
    });
    this.trackers = new Trackers({ ...options, prober, send });
    this.notifications = new NotificationDispatcher({ ...options, prober });
    this.vrrpClient = this.#createVrrpClient(options, hooks.getInitialMessages);
    this.vrrp = new VrrpRequests(this.vrrpClient, journal);
    this.handOvers = this.#createHandOvers(options, config);
  }

  #createStepDown({ clock, journal }: SupervisorSystem): AutomaticStepDown {
    return new AutomaticStepDown({
      clock,
      journal,
      send: (message) => this.vrrpClient.send(message),
      stored: () => this.activeConfig.stored,
      getReachability: () => this.checks.policies.getReachability(),
      hasTableErrors: () => this.ipvsController.view.errors.length > 0,
      findHealthierPeer: (query) => this.peerSync.findHealthierPeer(query),
      reports: () => this.vrrpClient.instances,
      onReachabilityChange: () => this.peerSync.broadcast(),
    });
  }

  #createHashTables(options: SupervisorSystem): HashTableKeeper {
    return new HashTableKeeper({
      ...options,
      path: `${options.runtimeFolder}/hash-weights.json`,
      keepingConnections: (work) => withoutConnectionExpiry(this.temporarySysctls, work),
    });
  }

  #createAnnouncer(options: SupervisorSystem, { getReconciledMs }: SupervisorHooks): Announcer {
    const { clock } = options;
    const observe = (): AgentObservation => {
      const { view, settings, hasMarks } = this.ipvsController;
      const { prober, policies } = this.checks;
      const { peerSync } = this;
      const reconciledMs = getReconciledMs();
      this.resync.update();
      return {
        delayMs: Math.max(prober.overdueMs, clock.now() - (reconciledMs ?? clock.now())),
        isConfigured: reconciledMs !== null && hasMarks && !this.blocks.isPending,
        hasTableErrors: view.errors.length > 0,
        hasFirstResults: !prober.awaitsFirstResults,
        reachability: policies.getReachability(),
        hasLostQuorum: (service) => policies.hasLostQuorum(service),
        peers: peerSync.contacts,
        hasOtherDrains: (peer) => peerSync.hasDifferentLists(peer),
        hearsSync: settings.sync?.hears === true,
        isResyncing: this.resync.isUnderWay === true,
      };
    };
    return new Announcer({
      ...options,
      observe,
      createDigester: () =>
        this.#hashTables.createDigester(this.ipvsController.desiredServices, this.ipvsController.view.entries),
      onChange: () => this.peerSync.broadcast(),
    });
  }

  #createPeerSync(options: SupervisorSystem, overrideStore: OverrideStore): PeerSync {
    return new PeerSync({
      ...options,
      keyPath: `${options.stateFolder}/exchange.key`,
      overrides: overrideStore,
      blocks: this.blocks,
      mergeOverrides: (...received) => this.overrides.mergeFromPeer(...received),
      readStatus: () => ({
        masters: listMasterVips(this.vrrpClient),
        degradedVips: [...this.stepDown.degradedVips, ...this.announcer.degradedVips],
        relayedVips: this.handOvers.relayedVips,
        ...(this.announcer.announcedVips.length > 0 && { announcedVips: this.announcer.announcedVips }),
        ...(this.ipvsController.settings.isSyncBusy && { isBusy: true }),
        ...(this.resync.isOffered && { offersResync: true }),
      }),
      onChange: () => {
        this.holdManager.sendIfChanged();
        this.keyRotation.advance();
        this.resync.update();
        this.restraints.update();
      },
    });
  }

  #createResync(options: SupervisorSystem): ResyncManager {
    return new ResyncManager({
      ...options,
      peers: () => this.peerSync.contacts,
      keys: () => this.peerSync.keys,
      reports: () => this.vrrpClient.instances,
      relayedVips: () => this.handOvers.relayedVips,
      table: () => this.ipvsController.view.entries,
      readTimeouts: () => options.ipvs.timeouts(),
      canLoad: () =>
        this.ipvsController.settings.sync?.hears === true &&
        (this.vrrpClient.report !== undefined || this.activeConfig.stored?.config.instances.length === 0),
      onChange: () => this.restraints.update(),
    });
  }

  #createRestraints({ clock, hasNeighbours }: SupervisorSystem): RestraintManager {
    return new RestraintManager({
      observe: () => ({
        nowMs: clock.now(),
        reports: this.vrrpClient.instances,
        peers: this.peerSync.contacts,
        table: this.ipvsController.view.entries,
        hasNeighbours,
      }),
      isResyncing: () => this.resync.isUnderWay,
      send: (message) => this.vrrpClient.send(message),
    });
  }

  #createLocalDelivery(options: SupervisorSystem): LocalDelivery {
    return new LocalDelivery({
      ...options,
      temporarySysctls: this.temporarySysctls,
      onChange: (cause) => void this.ipvsController.reconcileWithMarks(cause),
    });
  }

  #createTemporarySysctls(options: SupervisorSystem): TemporarySysctls {
    return new TemporarySysctls(options, options.sysctls, `${options.runtimeFolder}/sysctls.json`, (name) => {
      const config = this.activeConfig.stored?.config;
      return config === undefined ? undefined : listIpvsSysctls(config)[name];
    });
  }

  #createIpvsController(
    options: SupervisorSystem,
    overrideStore: OverrideStore,
    hooks: SupervisorHooks,
  ): IpvsController {
    const { stateFolder } = options;
    return new IpvsController({
      ...options,
      overrides: overrideStore,
      ownershipPath: `${stateFolder}/table.json`,
      leasesPath: `${options.runtimeFolder}/probe-paths.json`,
      localDelivery: this.localDelivery,
      relays: { services: () => this.handOvers.services, markings: () => this.handOvers.markings },
      withConnectionExpiry: (work) => withConnectionExpiry(this.temporarySysctls, work),
      setRescheduling: createRescheduleSwitch(this.temporarySysctls),
      hashTables: this.#hashTables,
      getSyncLoad: () => ({
        table: this.ipvsController.view.entries,
        peersAcceptLarge: this.peerSync.areAllPeersRecent,
        isPeerBusy: this.peerSync.isAnyPeerBusy,
      }),
      checks: this.checks,
      onReconciled: hooks.onReconciled,
    });
  }

  #createPathProber(options: SupervisorSystem): PathProber {
    return new PathProber({
      ...options,
      temporarySysctls: this.temporarySysctls,
      withProbePaths: (specs, work) => this.ipvsController.withProbePaths(specs, work),
      isDown: (service, realserver) => this.checks.getHealth(service, realserver).verdict === 'down',
    });
  }

  #createHandOvers(options: SupervisorSystem, config: () => StoredConfig['config'] | null): HandOverManager {
    return new HandOverManager({
      ...options,
      config,
      temporarySysctls: this.temporarySysctls,
      hasRelayEnded: (vips) => this.peerSync.hasRelayEnded(vips),
      folder: options.runtimeFolder,
      self: () => this.activeConfig.stored?.self ?? '',
      entries: () => this.ipvsController.view.entries,
      apply: (cause) => this.ipvsController.reconcileWithMarks(cause),
      hasMarks: () => this.ipvsController.hasMarks,
      instances: () => (this.vrrpClient.isAlive ? this.vrrpClient.instances : null),
      send: (message) => void this.vrrpClient.send(message),
    });
  }

  #createChecks(options: SupervisorSystem, overrideStore: OverrideStore): HealthChecks {
    const { journal, createProbe } = options;
    return new HealthChecks({
      ...options,
      overrides: () => overrideStore.all,
      createProbe: (spec) =>
        spec.path === undefined
          ? createProbe(spec)
          : createViaVipProbe(spec, this.ipvsController.probePaths, createProbe),
      onResult: (cause) => this.ipvsController.scheduleReconcile(cause),
      onHealthChange: () => {
        this.trackers.scheduleUpdate();
        this.notifications.scheduleHealthChanges();
      },
      getNotifiedQuorum: (service) => this.notifications.services.getNotifiedQuorum(service),
      onEvent: ({ level, code, message, service }) => journal.record(level, code, message, { service: service.name }),
      onSummary: ({ level, code, message, service }) => journal.print(level, code, message, { service: service.name }),
      onEvaluated: (service, members, health) => {
        this.servedListeners.record(service, members);
        this.notifications.services.onEvaluated(service, members, health);
      },
    });
  }

  #createVrrpClient(
    { clock, journal, connectVrrp }: SupervisorSystem,
    getInitialMessages: SupervisorHooks['getInitialMessages'],
  ): VrrpClient {
    const transitions: Extract<FromVrrp, { type: 'transition' }>[] = [];
    return new VrrpClient({
      connectVrrp,
      clock,
      getInitialMessages,
      onTransition: (transition) => {
        transitions.push(transition);
        this.notifications.onTransition(transition);
        this.handOvers.onTransition(transition);
      },
      onFirstReport: (instances) => {
        this.notifications.onConnected(instances);
        this.peerSync.broadcast();
      },
      onRelay: ({ instance, to }) => this.handOvers.prepareRelay(instance, to),
      onHandOver: (handOver) => this.handOvers.recordHandOver(handOver),
      onLowerPriority: (event) => this.notifications.onLowerPriority(event),
      onReport: (instances) => {
        this.ipvsController.updateRoles(instances);
        this.localDelivery.updateRoles(instances);
        this.handOvers.onReport(instances);
        this.notifications.onReport(instances);
        if (transitions.length === 0) return;
        this.peerSync.broadcast();
        this.refusalGuard.update();
        this.resync.onTransitions(transitions.splice(0));
      },
      onAlive: (alive) => {
        if (alive) journal.log('info', 'vrrp.process_up', 'the VRRP process is responding');
        else journal.log('error', 'vrrp.process_down', 'the VRRP process is not responding');
      },
    });
  }
}
