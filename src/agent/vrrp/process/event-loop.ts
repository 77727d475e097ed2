/**
 * The event loop of the VRRP process. It turns all input into events for the VRRP state machine
 * (router-scheduler.ts), and executes the actions (effects) that it returns. The actions for events that arrive
 * together are executed in batches. A single timer is set to the next deadline.
 */
import { findRenamedInstances } from '../../../model/config/renamed-instances.ts';
import type { Addresses } from '../../kernel/addresses.ts';
import type { AddressClaim, ClaimListener } from '../../kernel/arp-ndp-listener.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { FrameSender } from '../../kernel/frame-sender.ts';
import type { Macvlans } from '../../kernel/macvlans.ts';
import type { Routes } from '../../kernel/rtnetlink-routes.ts';
import type { VrrpNetwork, VrrpPacket } from '../../kernel/vrrp-socket.ts';
import { batchEffects } from '../protocol/batch-effects.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import type { Effect } from '../protocol/instance-state.ts';
import type { KeyRotations } from '../protocol/key-rotation.ts';
import { listAllVips, resolveSetups } from '../protocol/resolve-setups.ts';
import { mergeSteps, RouterScheduler, type ScheduledStep } from '../protocol/router-scheduler.ts';
import type { Router, RouterEvent } from '../protocol/router-state.ts';
import type { FullReport, ToVrrp } from '../protocol/supervisor-messages.ts';
import { findInheritedAddresses } from '../protocol/vips-found-at-startup.ts';
import type { VrrpConfig } from '../protocol/vrrp-config.ts';
import { AhAuthenticator } from './ah-authenticator.ts';
import { DeadlineTimer } from './deadline-timer.ts';
import { AddressProber } from './duplicate-address-prober.ts';
import { EventQueue } from './event-queue.ts';
import { EffectExecutor, isNotification, type SupervisorNotification } from './execute-state-machine-actions.ts';
import { Announcer } from './garp-announcer.ts';
import { HmacAuthenticator } from './hmac-authenticator.ts';
import type { ClockOffsetStore } from './hmac-clock-offset-store.ts';
import { createPresenceCheck, hasLostLinkLocal, listOwnAddresses, listPresentVips } from './host-addresses.ts';
import { reportInstance } from './instance-report.ts';
import { InterfaceWatcher } from './interface-watcher.ts';
import type { Log } from './journal-log.ts';
import { MasterRecordStore } from './master-record-store.ts';
import { LameDuckAddresses } from './move-vips-to-loopback.ts';
import { MulticastMonitor } from './multicast-monitor.ts';
import {
  excludeVirtualMacLinks,
  listUsableAddresses,
  type NetworkSnapshot,
  toInterfaceStates,
} from './network-snapshot.ts';
import { PacketReceiver } from './packet-receiver.ts';
import { type OnPacket, VrrpSockets } from './raw-sockets.ts';
import { StaticAddresses } from './static-addresses.ts';
import { VirtualAddresses } from './virtual-addresses.ts';
import { VirtualInterfaces } from './virtual-mac-interfaces.ts';
import { VirtualRoutes } from './virtual-routes.ts';

export interface LoopDependencies {
  readonly clock: Clock;
  readonly addresses: Addresses;
  readonly macvlans: Macvlans;
  readonly routes: Routes;
  readonly network: VrrpNetwork;
  readonly frames: FrameSender;
  readonly claims: ClaimListener;
  readonly log: Log;
  /** Runs the callback after all pending kernel input has been read. */
  readonly afterInput: (fn: () => void) => void;
  /** Called for each configuration, with the advertisements per second of all its instances. */
  readonly onAdvertRate?: (perSecond: number) => void;
  /** Content hash of the running release. */
  readonly release: string;
  /** Whether the kernel has refused real-time priority to this process. */
  readonly lacksRealtime?: boolean;
  /**
   * Saves the clock offsets for the timestamps in HMAC-signed advertisements, so that they survive a restart of this
   * process. If undefined, they are not saved.
   */
  readonly clocks?: ClockOffsetStore;
  /** If undefined, the records do not survive a restart of this process. */
  readonly masterRecords?: MasterRecordStore;
}

/**
 * An observer of the VRRP state machine. It is called for each event, with the resulting actions (effects).
 */
export interface StepObserver {
  step(event: RouterEvent, effects: readonly Effect[], nowMs: number, getRouter: () => Router): void;
}

/** Reported times follow the wall clock only when it has moved this far, so that rounding does not look like a change. */
const MIN_CLOCK_STEP_MS = 10;

export class VrrpLoop {
  readonly #dependencies: LoopDependencies;
  readonly #sockets: VrrpSockets;
  readonly #multicastMonitor: MulticastMonitor;
  readonly #announcer: Announcer;
  readonly #virtual: VirtualAddresses;
  readonly #staticAddresses: StaticAddresses;
  readonly #prober: AddressProber;
  readonly #authenticator: HmacAuthenticator;
  readonly #receiver: PacketReceiver;
  readonly #executor: EffectExecutor;
  readonly #watcher: InterfaceWatcher;
  readonly #interfaces: VirtualInterfaces;
  readonly #routes: VirtualRoutes;
  readonly #masterRecords: MasterRecordStore;
  readonly #deadline: DeadlineTimer;
  readonly #router: RouterScheduler;
  readonly #queue = new EventQueue({
    afterInput: (fn) => this.#dependencies.afterInput(fn),
    onEvents: (events) => this.#processEvents(events),
    onEmpty: () => this.#afterEvents(),
  });
  #config: { readonly config: VrrpConfig; readonly self: string } | undefined;
  #vips: ReadonlySet<string> = new Set();
  #ownAddresses: ReadonlySet<string> = new Set();
  #observer: StepObserver | undefined;
  #shortestIntervalMs = Number.POSITIVE_INFINITY;
  #wallOffsetMs = Number.POSITIVE_INFINITY;
  /** The callback to run when all instances have stopped. It is undefined until `stop` is called. */
  #onStopped: (() => void) | undefined;

  /** @param notifySupervisor - sends a notification to the supervisor, and returns whether a supervisor is connected */
  constructor(dependencies: LoopDependencies, notifySupervisor: (notification: SupervisorNotification) => boolean) {
    const { clock, addresses, macvlans, network, frames, claims, log } = dependencies;
    this.#dependencies = dependencies;
    this.#router = new RouterScheduler(clock.now());
    this.#authenticator = new HmacAuthenticator(dependencies, log, dependencies.clocks);
    this.#masterRecords = dependencies.masterRecords ?? new MasterRecordStore();
    const ah = new AhAuthenticator(clock, this.#masterRecords);
    this.#receiver = new PacketReceiver(clock, this.#authenticator, ah, log);
    this.#deadline = new DeadlineTimer({
      ...dependencies,
      onDue: () => this.#queue.dispatch({ type: 'time' }),
      intervalMs: () => this.#shortestIntervalMs,
      isTakeoverDue: () => this.#isTakeoverDue(),
    });
    const onPacket: OnPacket = (packet, setups) => this.#onPacket(packet, setups);
    const sockets = new VrrpSockets(network, onPacket, this.#authenticator.sign, ah, log, () => this.#reportSockets());
    this.#sockets = sockets;
    this.#multicastMonitor = new MulticastMonitor(network, onPacket, log);
    // Run the VRRP timers before sending queued gratuitous ARPs. If the process was paused so long that a peer has
    // taken over, the instance then steps down and does not announce the VIPs.
    const beforeBatch = (): void => this.#queue.dispatch({ type: 'time' });
    this.#announcer = new Announcer({ frames, clock, log, beforeBatch });
    this.#virtual = new VirtualAddresses(addresses, this.#announcer, log);
    const onClaim = (claim: AddressClaim): void => this.#queue.dispatchAfterInput({ type: 'claim', ...claim });
    const isOwnMac = (mac: string | null): boolean => this.#watcher.isOwnMac(mac);
    this.#prober = new AddressProber({ frames, listener: claims, isOwnMac, log, onClaim });
    const lameDuck = new LameDuckAddresses(addresses, this.#virtual, log);
    const dispatch = (event: RouterEvent): void => this.#queue.dispatch(event);
    this.#executor = new EffectExecutor({
      clock,
      log,
      sockets,
      virtual: this.#virtual,
      prober: this.#prober,
      lameDuck,
      notifySupervisor,
      dispatch,
    });
    this.#interfaces = new VirtualInterfaces(macvlans, dependencies, log);
    this.#routes = new VirtualRoutes(dependencies.routes, this.#router.table.instances, dependencies, log);
    this.#staticAddresses = new StaticAddresses(this.#virtual, clock);
    this.#watcher = new InterfaceWatcher({
      ...dependencies,
      isVip: (address) => this.#vips.has(address),
      onChange: (host) => this.#onNetworkChange(host),
    });
  }

  /**
   * Applies a new configuration to the VRRP instances.
   * @throws if the configuration is invalid; the previous configuration then stays active
   */
  configure(config: VrrpConfig, self: string): void {
    if (this.#onStopped !== undefined) return; // Ignore configurations during shutdown.
    this.#queue.flush(); // The queued events use the old names.
    const found = this.#watcher.read();
    const { instances, held } = resolveSetups(config, self, listUsableAddresses(excludeVirtualMacLinks(found)));
    // Keep the virtual MAC interfaces of the old instances for now, because they still have VIPs.
    const host = this.#updateVirtualInterfaces([...this.#setups(), ...instances], found);
    const named = listUsableAddresses(host);
    const nowMs = this.#dependencies.clock.now();
    const isFirst = this.#config === undefined;
    const renames = findRenamedInstances(this.#config?.config, config);
    for (const part of [this.#authenticator, this.#receiver, this.#sockets]) part.rename(renames);
    this.#config = { config, self };
    this.#shortestIntervalMs = Math.min(...instances.map(({ advertIntervalMs }) => advertIntervalMs));
    this.#dependencies.onAdvertRate?.(
      instances.reduce((sum, { advertIntervalMs }) => sum + 1000 / advertIntervalMs, 0),
    );
    this.#vips = listAllVips(config);
    this.#ownAddresses = listOwnAddresses(host, this.#vips);
    this.#authenticator.configure(config, self);
    this.#queue.dispatch({ type: 'interfaces', interfaces: this.#getInterfaceStates(host) });
    // The old instances still need a socket to send priority 0.
    this.#sockets.update([...this.#setups(), ...instances]);
    this.#reportSockets();
    this.#queue.dispatch({
      type: 'config',
      setups: instances,
      // Only at start-up, look for VIPs that the previous VRRP process left in the kernel. At later configuration
      // changes, all VIPs in the kernel belong to this process.
      ...(isFirst
        ? findInheritedAddresses(instances, named, nowMs, (setup) => this.#masterRecords.get(setup).advertisedAtMs)
        : { found: {} }),
      probes: true,
      present: listPresentVips(host, this.#vips),
      ...(renames.size === 0 ? {} : { renames: [...renames] }),
    });
    this.#sockets.update(this.#setups());
    this.#reportSockets();
    this.#updateVirtualInterfaces(this.#setups(), host);
    this.#multicastMonitor.update(this.#setups());
    this.#authenticator.retainOnly(new Set(instances.map(({ name }) => name)));
    this.#receiver.retainOnly(new Set(instances.map(({ name }) => name)));
    this.#staticAddresses.update(held);
  }

  /** Applies the HMAC key rotation state that the supervisor has stored. */
  setKeyRotations(rotations: KeyRotations): void {
    this.#authenticator.setKeyRotations(rotations);
  }

  /** Passes a message from the supervisor to the VRRP state machine. */
  handleMessage(message: Exclude<ToVrrp, { type: 'config' | 'record' | 'protections' | 'send-changes' }>): void {
    if ('instance' in message) this.#queue.dispatchAfterInput(message);
    else this.#queue.dispatch(message);
  }

  /** @param names - the instances to include; all by default */
  report(names?: Iterable<string>): FullReport {
    const { clock, release, lacksRealtime } = this.#dependencies;
    this.#routes.flush(); // A notify command may need the routes, and a report follows each notification.
    const nowMs = clock.now();
    const offsetMs = clock.wall() - nowMs;
    if (Math.abs(offsetMs - this.#wallOffsetMs) >= MIN_CLOCK_STEP_MS) this.#wallOffsetMs = offsetMs;
    const router = this.#router.table;
    const parts = { receiver: this.#receiver, authenticator: this.#authenticator, sockets: this.#sockets };
    const sources = { ...parts, router, routes: this.#routes, nowMs, offsetMs: this.#wallOffsetMs };
    const chosen = [...(names ?? router.instances.keys())].flatMap((name) => router.instances.get(name) ?? []);
    const instances = chosen.map((instance) => reportInstance(instance, sources));
    const { latenessMs } = this.#deadline;
    return { type: 'report', release, latenessMs, instances, ...(lacksRealtime ? { lacksRealtime } : {}) };
  }

  /**
   * Creates an observer by calling `begin`. From then on, every event that the VRRP state machine processes is passed
   * to that observer.
   * @throws any error from `begin`
   */
  attachObserver<Kind extends StepObserver>(begin: (router: Router, nowMs: number) => Kind): Kind {
    const observer = begin(this.#router.table.toRouter(), this.#dependencies.clock.now());
    this.#observer = observer;
    return observer;
  }

  detachObserver<Value>(end: (router: Router, nowMs: number) => Value): Value {
    this.#observer = undefined;
    return end(this.#router.table.toRouter(), this.#dependencies.clock.now());
  }

  /**
   * Stops all VRRP instances.
   * @param release - true hands over every MASTER role and removes the VIPs. false leaves the roles and VIPs in place
   * for the next process.
   * @returns a promise that resolves when the hand-over is complete (at most 5 s), or immediately if `release` is false
   */
  stop(release: boolean): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onStopped = () => {
      this.#interfaces.stop(release);
      resolve();
    };
    this.#staticAddresses.stop(release);
    this.#queue.dispatch({ type: 'stop', release });
    return promise;
  }

  #end(): void {
    this.#queue.stop();
    this.#watcher.stop();
    this.#deadline.stop();
    this.#announcer.stop();
    this.#routes.stop();
    this.#prober.retainListeners(new Map());
    this.#sockets.close();
    this.#multicastMonitor.close();
    this.#authenticator.stop();
    this.#masterRecords.flush();
    this.#onStopped?.();
  }

  #isTakeoverDue(): boolean {
    const nowMs = this.#dependencies.clock.now();
    const instances = this.#router.table.instances.values();
    return instances.some(({ master, masterDownAtMs }) => master !== null && (masterDownAtMs ?? Infinity) <= nowMs);
  }

  #setups(): InstanceSetup[] {
    return [...this.#router.table.instances.values()].map(({ setup }) => setup);
  }

  #reportSockets(): void {
    const { problems } = this.#sockets;
    if (JSON.stringify(problems) !== JSON.stringify(this.#router.table.around.socketProblems ?? {}))
      this.#queue.dispatch({ type: 'sockets', problems });
  }

  #onPacket(packet: VrrpPacket, setups: readonly InstanceSetup[]): void {
    const event = this.#receiver.receive(packet, setups);
    if (event !== undefined) this.#queue.dispatchAfterInput(event);
  }

  #afterEvents(): void {
    this.#deadline.arm(this.#router.nextDeadlineMs);
    if (this.#onStopped !== undefined && this.#router.hasStopped) this.#end();
  }

  #processEvents(events: readonly RouterEvent[]): void {
    this.#deadline.recordLagIfOverdue();
    const steps = events.map((event) => this.#step(event));
    const { effects: requested, ...changes } = mergeSteps(steps);
    const isConfig = events.some(({ type }) => type === 'config');
    const effects = isConfig ? requested : batchEffects(requested);
    this.#interfaces.bringUpActive(changes);
    // A route may need a VIP, and a notify command may need the routes.
    for (const effect of effects) if (!isNotification(effect)) this.#executor.execute(effect, changes);
    if (isConfig) this.#routes.configure();
    else this.#routes.update(changes, effects);
    for (const effect of requested) if (isNotification(effect)) this.#executor.execute(effect, changes);
    this.#interfaces.bringDownInactive(changes);
    this.#masterRecords.saveRoles(changes);
    this.#prober.retainListeners(this.#router.probedLinks);
  }

  #step(event: RouterEvent): ScheduledStep {
    const nowMs = this.#dependencies.clock.now();
    const step = this.#router.step(event, nowMs);
    this.#observer?.step(step.event, step.effects, nowMs, () => this.#router.table.toRouter());
    return step;
  }

  #onNetworkChange(found: NetworkSnapshot): void {
    const host = this.#updateVirtualInterfaces(this.#setups(), found);
    const own = listOwnAddresses(host, this.#vips);
    const hasNewAddress = [...own].some((candidate) => !this.#ownAddresses.has(candidate));
    this.#ownAddresses = own;
    // Apply the configuration again if the host has a new address, because a VIP in the same subnet may now belong on
    // that interface. Also do so if an instance has lost its link-local source address, because another one may replace
    // it.
    const interfaces = this.#getInterfaceStates(host);
    const needsReconfigure = hasNewAddress || hasLostLinkLocal(interfaces, this.#setups());
    if (needsReconfigure && this.#config !== undefined) this.configure(this.#config.config, this.#config.self);
    else this.#queue.dispatch({ type: 'interfaces', interfaces });
    this.#restoreDeletedAddresses(host);
  }

  /**
   * Creates and removes virtual MAC interfaces to match the instances, and returns the network snapshot after these
   * changes.
   */
  #updateVirtualInterfaces(setups: readonly InstanceSetup[], host: NetworkSnapshot): NetworkSnapshot {
    return this.#interfaces.update(setups, host, () => this.#watcher.read());
  }

  #getInterfaceStates(host: NetworkSnapshot): ReturnType<typeof toInterfaceStates> {
    return toInterfaceStates(host, this.#interfaces.problems);
  }

  #restoreDeletedAddresses(host: NetworkSnapshot): void {
    const isPresent = createPresenceCheck(host);
    const masters = [...this.#router.table.instances.values()].filter(({ state }) => state === 'MASTER');
    const missing = masters.flatMap(({ setup }) => setup.addresses.filter((address) => !isPresent(address)));
    for (const [interfaceName, addresses] of Map.groupBy(missing, (address) => address.interface)) {
      const names = addresses.map(({ address }) => address);
      this.#dependencies.log('warning', 'another program deleted VIPs; adding them back', {
        interface: interfaceName,
        addresses: names.join(),
      });
      this.#queue.dispatch({ type: 'addresses-removed', interface: interfaceName, addresses: names });
    }
    this.#staticAddresses.restoreMissing(isPresent);
  }
}
