/** Creates the supervisor's components. They share one view, and report their events to supervisor.ts. */

import { hasSyncDaemons, listIpvsSysctls } from '../../model/config/connection-sync.ts';
import { Announcer } from '../bgp/announcer.ts';
import { BlockManager } from '../blocks/block-manager.ts';
import { findLead } from '../checks/fail-back-notes.ts';
import { HealthChecks } from '../checks/health-checks.ts';
import { PathProber } from '../checks/path-prober.ts';
import { createViaVipProbe } from '../checks/probes/via-vip-probe.ts';
import { ServedListeners } from '../checks/served-listeners.ts';
import { Writers } from '../checks/writers.ts';
import { ActiveConfig, type ActiveConfigOptions } from '../config/active-config.ts';
import { type AgentView, takeSnapshot } from '../decisions/agent-view.ts';
import { listServedServices } from '../decisions/local-instances.ts';
import { HandOverManager } from '../failover/hand-over-manager.ts';
import { KeyRotator } from '../failover/hmac-key-rotation.ts';
import { IsolationTracker } from '../failover/isolation-tracker.ts';
import { RoleKeeper } from '../failover/role-keeper.ts';
import { HoldManager } from '../failover/takeover-hold-manager.ts';
import { Trackers } from '../failover/trackers.ts';
import { VrrpClient, type VrrpClientOptions } from '../failover/vrrp-client.ts';
import { listMasterVips, VrrpRequests } from '../failover/vrrp-requests.ts';
import { HostMonitor } from '../host/host-monitor.ts';
import { LoadMonitor } from '../host/load-monitor.ts';
import { SysctlMonitor } from '../host/sysctl-monitor.ts';
import { TemporarySysctls } from '../host/temporary-sysctls.ts';
import { ConnectionResetter } from '../ipvs/connection-resetter.ts';
import { createRescheduleSwitch, withConnectionExpiry, withoutConnectionExpiry } from '../ipvs/expire-connections.ts';
import { HashTableKeeper } from '../ipvs/hash-table-keeper.ts';
import { IpvsController } from '../ipvs/ipvs-controller.ts';
import { LocalDelivery } from '../ipvs/local-delivery.ts';
import type { Clock } from '../kernel/clock.ts';
import { NotificationDispatcher } from '../notify/dispatcher.ts';
import { OverrideManager } from '../overrides/override-manager.ts';
import { OverrideStore } from '../overrides/override-store.ts';
import { PeerSync } from '../peer-sync/peer-sync.ts';
import { ResyncManager } from '../resync/resync-manager.ts';
import { Sessions } from '../sessions/sessions.ts';
import { countActiveConnections } from '../table/table-lookup.ts';
import type { SupervisorSystem } from './system.ts';

export interface EventHandlers extends Pick<ActiveConfigOptions, 'apply' | 'onTrial' | 'onActivated'> {
  readonly onReconciled: () => void;
  readonly onHealthChange: () => void;
  readonly onPeerSync: () => void;
  /** Something has changed that the peers must know. */
  readonly onStatusChange: () => void;
  readonly onHoldChange: () => void;
  readonly onResyncEnd: () => void;
  readonly vrrp: Omit<VrrpClientOptions, 'clock' | 'connectVrrp'>;
}

type SharedOptions = SupervisorSystem & { readonly view: AgentView };

export class Components {
  readonly view: AgentView;
  readonly activeConfig: ActiveConfig;
  readonly overrides: OverrideManager;
  readonly blocks: BlockManager;
  readonly peerSync: PeerSync;
  readonly holdManager: HoldManager;
  readonly resync: ResyncManager;
  readonly sessions: Sessions;
  readonly isolation = new IsolationTracker();
  readonly roles: RoleKeeper;
  readonly keyRotation: KeyRotator;
  readonly writers: Writers;
  readonly checks: HealthChecks;
  readonly ipvsController: IpvsController;
  readonly pathProber: PathProber;
  readonly trackers: Trackers;
  readonly vrrpClient: VrrpClient;
  readonly vrrp: VrrpRequests;
  readonly notifications: NotificationDispatcher;
  readonly handOvers: HandOverManager;
  readonly temporarySysctls: TemporarySysctls;
  readonly hostMonitor: HostMonitor;
  readonly loadMonitor: LoadMonitor;
  readonly localDelivery: LocalDelivery;
  readonly servedListeners: ServedListeners;
  readonly announcer: Announcer;
  readonly #hashTables: HashTableKeeper;
  readonly #overrideStore: OverrideStore;

  constructor(system: SupervisorSystem, events: EventHandlers) {
    this.view = createView(this, system.clock);
    const options = { ...system, view: this.view };
    const { journal, stateFolder, runtimeFolder } = options;
    const onChange = events.onStatusChange;
    const vrrpClient = new VrrpClient({ ...options, ...events.vrrp });
    this.vrrpClient = vrrpClient;
    this.vrrp = new VrrpRequests(vrrpClient, journal);
    this.#overrideStore = new OverrideStore({ ...options, folder: stateFolder });
    this.temporarySysctls = new TemporarySysctls(options, options.sysctls, `${runtimeFolder}/sysctls.json`, (name) =>
      this.view.stored === null ? undefined : listIpvsSysctls(this.view.stored.config)[name],
    );
    this.hostMonitor = new HostMonitor(
      options,
      new SysctlMonitor(options, (name) => this.temporarySysctls.readPermanent(name)),
    );
    this.loadMonitor = new LoadMonitor(options);
    const { apply, onTrial, onActivated } = events;
    this.activeConfig = new ActiveConfig({ ...options, apply, onTrial, onActivated });
    this.servedListeners = new ServedListeners(options, stateFolder);
    this.localDelivery = new LocalDelivery({
      ...options,
      temporarySysctls: this.temporarySysctls,
      onChange: (cause) => void this.ipvsController.reconcileWithMarks(cause),
    });
    this.#hashTables = new HashTableKeeper({
      ...options,
      path: `${runtimeFolder}/hash-weights.json`,
      keepingConnections: (work) => withoutConnectionExpiry(this.temporarySysctls, work),
    });
    const createDigester = () =>
      this.#hashTables.createDigester(this.ipvsController.desiredServices, this.view.table.entries);
    this.announcer = new Announcer({
      ...options,
      createDigester,
      listTrackers: (own) => this.trackers.listAnnounced(own),
      onChange,
    });
    this.writers = new Writers({ ...options, listServed: () => this.#listServedServices() });
    this.checks = this.#createChecks(options, events);
    this.ipvsController = this.#createIpvsController(options, events);
    this.pathProber = this.#createPathProber(options);
    this.overrides = new OverrideManager({
      ...options,
      store: this.#overrideStore,
      apply: (cause) => this.ipvsController.reconcile(cause),
      isAnyPeerOutOfSync: () => this.peerSync.isAnyPeerOutOfSync,
      onChange,
    });
    this.blocks = new BlockManager({ ...options, onChange });
    this.peerSync = this.#createPeerSync(options, events);
    this.holdManager = new HoldManager({ ...options, onChange: events.onHoldChange });
    const onReclaim = (instance: string): void => this.notifications.onRivalGone(instance);
    this.roles = new RoleKeeper({ ...options, holdManager: this.holdManager, vrrpClient, onReclaim, onChange });
    this.sessions = new Sessions({
      ...options,
      fetchMappings: (peer) => this.resync.fetchMappings(peer),
      onRecovery: () => this.resync.request(),
    });
    this.resync = this.#createResync(options, events);
    const paths = { hmacState: `${stateFolder}/hmac.json`, lastGood: `${stateFolder}/last-good.json` };
    this.keyRotation = new KeyRotator({ ...options, paths, send: (message) => vrrpClient.send(message) });
    const { prober } = this.checks;
    this.trackers = new Trackers({ ...options, prober, vrrpClient, onTrackerChange: () => this.announcer.update() });
    this.notifications = this.#createNotifications(options);
    this.handOvers = this.#createHandOvers(options);
  }

  #createChecks(options: SharedOptions, { onHealthChange }: EventHandlers): HealthChecks {
    const { journal, createProbe } = options;
    return new HealthChecks({
      ...options,
      overrides: () => this.#overrideStore.all,
      writers: this.writers,
      readLeads: () => {
        const [view, served] = [takeSnapshot(this.view), this.#listServedServices()];
        return (service) => ({ lead: findLead(view, service), isServed: served.has(service.name) });
      },
      createProbe: (spec) =>
        spec.path === undefined
          ? createProbe(spec)
          : createViaVipProbe(spec, this.ipvsController.probePaths, createProbe),
      countConnections: (addresses) => countActiveConnections(this.view.table.entries, addresses),
      onResult: (cause) => this.ipvsController.scheduleReconcile(cause),
      onHealthChange,
      onDoubtChange: () => this.ipvsController.scheduleSuspects(),
      getNotifiedQuorum: (service) => this.notifications.services.getNotifiedQuorum(service),
      onEvent: ({ level, code, message, service }) => journal.record(level, code, message, { service: service.name }),
      onSummary: ({ level, code, message, service }) => journal.print(level, code, message, { service: service.name }),
      onEvaluated: (service, members, health) => {
        this.servedListeners.record(service, members);
        this.notifications.services.onEvaluated(service, members, health);
      },
    });
  }

  #listServedServices(): Set<string> {
    return listServedServices(this.view, this.announcer.announcedVips);
  }

  #createIpvsController(options: SharedOptions, { onReconciled }: EventHandlers): IpvsController {
    return new IpvsController({
      ...options,
      overrides: this.#overrideStore,
      ownershipPath: `${options.stateFolder}/table.json`,
      leasesPath: `${options.runtimeFolder}/probe-paths.json`,
      localDelivery: this.localDelivery,
      relays: { services: () => this.handOvers.services, markings: () => this.handOvers.markings },
      withConnectionExpiry: (work) => withConnectionExpiry(this.temporarySysctls, work),
      setRescheduling: createRescheduleSwitch(this.temporarySysctls),
      canEndFlows: () => this.view.stored !== null && hasSyncDaemons(this.view.stored.config),
      hashTables: this.#hashTables,
      resetter: new ConnectionResetter({
        ...options,
        temporarySysctls: this.temporarySysctls,
        onReturn: () => this.resync.request(),
      }),
      getSyncLoad: () => ({
        table: this.view.table.entries,
        peersAcceptLarge: this.peerSync.areAllPeersRecent,
        isPeerBusy: this.peerSync.isAnyPeerBusy,
      }),
      checks: this.checks,
      onReconciled,
    });
  }

  #createPathProber(options: SharedOptions): PathProber {
    return new PathProber({
      ...options,
      temporarySysctls: this.temporarySysctls,
      withProbePaths: (specs, work) => this.ipvsController.withProbePaths(specs, work),
      getFailures: (service, realserver) => this.checks.getFailures(service, realserver),
    });
  }

  #createPeerSync(options: SharedOptions, { onPeerSync }: EventHandlers): PeerSync {
    return new PeerSync({
      ...options,
      keyPath: `${options.stateFolder}/exchange.key`,
      overrides: this.#overrideStore,
      blocks: this.blocks,
      mergeOverrides: (...received) => this.overrides.mergeFromPeer(...received),
      readStatus: () => ({
        masters: listMasterVips(this.vrrpClient),
        degradedVips: [...this.roles.degradedVips, ...this.announcer.degradedVips],
        standings: [...this.roles.standings, ...this.announcer.standings],
        failBacks: this.checks.policies.listFailBackNotes(() => this.#listServedServices()),
        writers: this.writers.notes,
        relayedVips: this.handOvers.relayedVips,
        ...(this.announcer.announcedVips.length > 0 && { announcedVips: this.announcer.announcedVips }),
        ...(this.ipvsController.settings.isSyncBusy && { isBusy: true }),
        ...(this.resync.isOffered && { offersResync: true }),
        ...(this.sessions.syncWatch.isTesting && { testsSync: true }),
      }),
      onChange: onPeerSync,
    });
  }

  #createResync(options: SharedOptions, { onResyncEnd }: EventHandlers): ResyncManager {
    return new ResyncManager({
      ...options,
      templates: this.sessions.templates,
      listMappings: () => this.sessions.mappings.list(),
      keys: () => this.peerSync.keys,
      relayedVips: () => this.handOvers.relayedVips,
      readTimeouts: () => options.ipvs.timeouts(),
      onChange: onResyncEnd,
    });
  }

  #createNotifications(options: SharedOptions): NotificationDispatcher {
    return new NotificationDispatcher({
      ...options,
      prober: this.checks.prober,
      policies: this.checks.policies,
      drainsItself: (...destination) => this.checks.selfDrains.has(...destination),
      listAlertingTrackers: () => this.trackers.listAlerting(this.view),
      isRoleKnown: () => this.vrrpClient.isAlive,
    });
  }

  #createHandOvers(options: SharedOptions): HandOverManager {
    return new HandOverManager({
      ...options,
      temporarySysctls: this.temporarySysctls,
      folder: options.runtimeFolder,
      apply: (cause) => this.ipvsController.reconcileWithMarks(cause),
      hasMarks: () => this.ipvsController.hasMarks,
      send: (message) => void this.vrrpClient.send(message),
    });
  }
}

function createView(components: Components, clock: Clock): AgentView {
  return {
    get nowMs() {
      return clock.now();
    },
    get wallMs() {
      return clock.wall();
    },
    get stored() {
      return components.activeConfig.stored;
    },
    get isOnTrial() {
      return components.activeConfig.trial !== null;
    },
    get checks() {
      return components.checks.view;
    },
    get table() {
      return components.ipvsController.view;
    },
    get blocks() {
      return { isPending: components.blocks.isPending };
    },
    get stoppedServices() {
      return components.hostMonitor.stopped;
    },
    get vrrp() {
      const { isConnected, isAlive, reported, instances } = components.vrrpClient;
      const { unproven, doubts, severed, unreached } = components.isolation;
      return { isConnected, isAlive, reported, instances, unproven, doubts, severed, unreached };
    },
    get peers() {
      return components.peerSync.view;
    },
    get resync() {
      return { isUnderWay: components.resync.isUnderWay };
    },
  };
}
