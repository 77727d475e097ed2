/**
 * The supervisor's part of a planned hand-over (vrrp/protocol/hand-over.ts). Before the new MASTER takes over, it sets up
 * a relay: an IPVS service that forwards existing connections to the old MASTER, which serves them as a lame duck.
 */

import { parseAddress } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import { isSyncActive, isSyncedByTime, SYNC_FLUSH_MS } from '../../model/config/connection-sync.ts';
import type { Renames } from '../../model/config/renamed-instances.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import type { TemporarySysctls } from '../host/temporary-sysctls.ts';
import { withConnectionExpiry } from '../ipvs/expire-connections.ts';
import type { ClosedConnections } from '../kernel/expire-closed-connections.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { countInstanceConnections, listInstanceVips } from '../table/count-vip-connections.ts';
import {
  buildRelayServices,
  countRelayedConnections,
  findDirectorBySource,
  isRelayed,
  listRelayMarkRules,
  type RelayRequest,
} from '../table/failover-connection-relay.ts';
import {
  createRelayProgress,
  findRelayEndReason,
  type RelayObservation,
  type RelayProgress,
  updateRelayProgress,
} from '../table/failover-connection-relay-expiry.ts';
import type { FwmarkRule } from '../table/fwmark-rules.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';
import type { FromVrrp, InstanceReport, ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';
import { relaysSchema } from './connection-relay-schema.ts';
import { LameDuck, type LameDuckOptions } from './lame-duck.ts';

export interface HandOverManagerOptions extends Runtime, LameDuckOptions {
  readonly temporarySysctls: TemporarySysctls;
  readonly closed: ClosedConnections;
  /** The folder of relays.json, which a reboot clears along with the IPVS table. */
  readonly folder: string;
  /** Reconciles the IPVS table and the firewall marks. */
  readonly apply: (cause: string) => Promise<void>;
  /** Whether the firewall rules that mark packets are installed. */
  readonly hasMarks: () => boolean;
  readonly send: (message: ToVrrp) => void;
}

/**
 * `sloppy_tcp` lets a relay accept packets from the middle of a TCP connection. `sync_persist_mode` keeps the resulting
 * entries from being synced to the other directors (see sync_threshold in ip_vs_sync.c).
 */
const RELAY_SYSCTLS = { 'net.ipv4.vs.sloppy_tcp': '1', 'net.ipv4.vs.sync_persist_mode': '1' };
/**
 * A lame duck that syncs by packet count syncs every packet, because a relayed connection could otherwise wait for 50.
 * The load stays low, because it receives no other client traffic.
 *
 * With sync by time they are not needed, and they do harm. The kernel holds back its last sync message for up to 3 s
 * (ip_vs_sync.c, IPVS_SYNC_FLUSH_TIME). That message revives a connection that has closed on the new MASTER meanwhile.
 */
const LAME_DUCK_SYSCTLS = { 'net.ipv4.vs.sync_threshold': '0 1', 'net.ipv4.vs.sync_refresh_period': '0' };

export class HandOverManager {
  readonly #options: HandOverManagerOptions;
  readonly #file: StateFile<readonly RelayRequest[]>;
  #relays: readonly RelayProgress[];
  /** The relays that wait for `#installing` to end. */
  readonly #requested: RelayRequest[] = [];
  #installing: Promise<void> = Promise.resolve();
  /** The instances that still have a relay but are no longer MASTER. */
  readonly #lostRoles: [instance: string, reason: string][] = [];
  #standbyInstances: readonly string[] = [];
  /** Without the rules that mark relayed packets, the kernel would schedule them as new connections. */
  #isMarked: boolean;
  /** As of the last reconciliation. */
  #lameDucks = new Map<string, LameDuck>();
  #leftMasterAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: HandOverManagerOptions) {
    this.#options = options;
    this.#file = new StateFile(options, {
      path: `${options.folder}/relays.json`,
      name: 'relays',
      schema: relaysSchema,
      entryDepth: 1,
      consequence: 'connections may no longer be forwarded to the previous MASTER',
    });
    this.#relays = (this.#file.read() ?? []).map(createRelayProgress);
    this.#isMarked = this.#relays.length > 0;
  }

  get services(): readonly DesiredService[] {
    const config = this.#config;
    return config === null ? [] : buildRelayServices(config, this.#orders);
  }

  /** The rules that mark relayed packets. A BACKUP has them in advance, because a failover cannot wait for them. */
  get markings(): readonly FwmarkRule[] {
    const config = this.#config;
    const names = new Set([...this.#standbyInstances, ...this.#orders.map(({ instance }) => instance)]);
    return config === null ? [] : listRelayMarkRules(config, names);
  }

  get state(): NonNullable<AgentState['relays']> {
    const [config, entries] = [this.#config, this.#options.view.table.entries];
    return this.#orders.map((order) => ({
      ...order,
      connections: config === null ? 0 : countRelayedConnections(config, order, entries),
    }));
  }

  /** The first VIP of each instance whose connections this director relays to the old MASTER. */
  get relayedVips(): string[] {
    const config = this.#config;
    return config === null
      ? []
      : this.#orders.flatMap(({ instance }) => [...listInstanceVips(config, instance)].slice(0, 1));
  }

  /** The monotonic time by which the kernel has synced the last connection that this director accepted as MASTER. */
  get syncedAtMs(): number {
    const config = this.#config;
    const isSynced = config !== null && isSyncActive(config) && config.services.length > 0;
    return isSynced ? this.#leftMasterAtMs + SYNC_FLUSH_MS : Number.NEGATIVE_INFINITY;
  }

  /** Keeps forwarding the connections of renamed instances. */
  rename(renames: Renames): void {
    if (renames.size === 0) return;
    const toNewName = (name: string): string => renames.get(name) ?? name;
    this.#standbyInstances = this.#standbyInstances.map(toNewName);
    this.#saveRelays(
      this.#relays.map((relay) => ({ ...relay, order: { ...relay.order, instance: toNewName(relay.order.instance) } })),
    );
  }

  recordHandOver({ instance, outcome, cause }: Extract<FromVrrp, { type: 'hand-over' }>): void {
    const failure = `the hand-over failed and this director is still MASTER: ${cause}`;
    const [level, code, text] =
      outcome === 'begun'
        ? (['notice', 'vrrp.hand_over_started', `handing over (${cause})`] as const)
        : (['warning', 'vrrp.hand_over_failed', failure] as const);
    this.#options.journal.record(level, code, `${instance}: ${text}`, { instance });
  }

  /** Relays existing connections to the MASTER at address `to`. The VRRP process waits for `relay-ready`. */
  prepareRelay(instance: string, to: string): void {
    const [config, order] = [this.#config, this.#buildRelayOrder(instance, to)];
    if (config === null || order === undefined || !isRelayed(config, order))
      this.#options.send({ type: 'relay-ready', instance });
    else if (this.#requested.push(order) === 1)
      this.#installing = this.#installing.then(() => this.#installRelays(this.#requested.splice(0)));
  }

  /** Installs all relays that were requested during the previous call, because each call reconciles the whole table. */
  async #installRelays(orders: readonly RelayRequest[]): Promise<void> {
    const names = new Map(orders.map((order) => [order.instance, order]));
    const kept = this.#relays.filter(({ order }) => !names.has(order.instance));
    this.#saveRelays([...kept, ...[...names.values()].map(createRelayProgress)]);
    const more = names.size > 1 ? ` and ${names.size - 1} more` : '';
    await this.#options.apply(`taking over ${orders[0]?.instance}${more} from ${orders[0]?.to}`);
    this.#isMarked = this.#options.hasMarks();
    this.#updateSysctls();
    void this.#confirmRelays([...names.values()]);
  }

  async #confirmRelays(orders: readonly RelayRequest[]): Promise<void> {
    await this.#expireClosedConnections(orders.map(({ instance }) => instance));
    for (const { instance } of orders) this.#options.send({ type: 'relay-ready', instance });
    for (const { instance, to } of orders) {
      const message = `${instance}: relaying connections that are not synced yet to the previous MASTER ${to}`;
      this.#options.journal.log('info', 'vrrp.relay_started', message, { instance, to });
    }
  }

  /** A client may have reused the port of a closed connection, whose entry would send it to the wrong realserver. */
  async #expireClosedConnections(instances: readonly string[]): Promise<void> {
    const { view, closed, journal } = this.#options;
    const config = this.#config;
    const endpoint = config === null ? undefined : findSyncEndpoint(config, view.stored?.self ?? '');
    if (config === null || endpoint === undefined) return;
    try {
      await closed.expire(
        instances.flatMap((name) => [...listInstanceVips(config, name)]),
        endpoint,
      );
    } catch (error) {
      const message = `cannot expire closed connections before the hand-over: ${(error as Error).message}`;
      journal.log('warning', 'ipvs.expire_failed', message);
    }
  }

  #buildRelayOrder(instance: string, to: string): RelayRequest | undefined {
    const { clock, view } = this.#options;
    const [config, address] = [this.#config, parseAddress(to)];
    if (config === null || address === undefined) return undefined;
    const director = findDirectorBySource(config, view.stored?.self ?? '', instance, address);
    return director === undefined ? undefined : { instance, director, to: address, since: clock.wall() };
  }

  /** @returns the number of relays that were ended */
  endRelays(instances: readonly string[], reason: string): Promise<number> {
    return this.#removeRelays(new Map(instances.map((instance) => [instance, reason])));
  }

  onReport(instances: readonly InstanceReport[]): void {
    this.#standbyInstances = instances.flatMap(({ name, state }) => (state === 'MASTER' ? [] : [name]));
    this.#updateSysctls(instances);
  }

  onReconciled(): void {
    const instances = this.#instances;
    this.#endFinishedRelays();
    if (instances === null) return;
    this.#endLameDucks(instances);
    this.#updateSysctls();
  }

  /** A relay ends as soon as this director loses the role, or two directors could forward to each other in a loop. */
  onTransition({ instance, from, to }: Extract<FromVrrp, { type: 'transition' }>): void {
    const isForInstance = ({ order }: RelayProgress): boolean => order.instance === instance;
    this.#lameDucks.delete(instance);
    if (from === 'MASTER') this.#leftMasterAtMs = this.#options.clock.now();
    if (to === 'MASTER')
      this.#relays = this.#relays.map((relay) => (isForInstance(relay) ? { ...relay, wasMaster: true } : relay));
    else if (this.#relays.some((relay) => isForInstance(relay) && relay.wasMaster)) {
      // The transitions of a mass failover arrive together, and need only one reconciliation.
      if (this.#lostRoles.length === 0)
        queueMicrotask(() => void this.#removeRelays(new Map(this.#lostRoles.splice(0))));
      this.#lostRoles.push([instance, `this director is now ${to}`]);
    }
  }

  get #config(): Config | null {
    return this.#options.view.stored?.config ?? null;
  }

  /** null if the VRRP process is not responding. */
  get #instances(): readonly InstanceReport[] | null {
    const { isAlive, instances } = this.#options.view.vrrp;
    return isAlive ? instances : null;
  }

  get #orders(): readonly RelayRequest[] {
    return this.#relays.map(({ order }) => order);
  }

  #endFinishedRelays(): void {
    const config = this.#config;
    if (config === null || this.#relays.length === 0) return;
    const reasons = new Map<string, string>();
    this.#relays = this.#relays.map((before) => {
      const status = this.#getRelayStatus(config, before);
      const relay = updateRelayProgress(before, status);
      const reason = findRelayEndReason(relay, status);
      if (reason !== null) reasons.set(relay.order.instance, reason);
      return relay;
    });
    void this.#removeRelays(reasons);
  }

  #getRelayStatus(config: Config, { order }: RelayProgress): RelayObservation {
    const instances = this.#instances;
    const report = instances?.find(({ name }) => name === order.instance);
    const isConfigured = config.instances.some(({ name }) => name === order.instance);
    return {
      wall: this.#options.clock.wall(),
      // Just after a rename, the VRRP process still reports the instance under its old name, so its role is unknown.
      isMaster: instances === null || (isConfigured && report === undefined) ? undefined : report?.state === 'MASTER',
      connections: countRelayedConnections(config, order, this.#options.view.table.entries),
      syncs: isSyncActive(config),
      advertIntervalMs: report?.advertIntervalMs ?? 0,
    };
  }

  /** @param reasons - by the name of the instance */
  async #removeRelays(reasons: ReadonlyMap<string, string>): Promise<number> {
    const ended = this.#orders.filter(({ instance }) => reasons.has(instance));
    if (ended.length === 0) return 0;
    this.#saveRelays(this.#relays.filter(({ order }) => !reasons.has(order.instance)));
    for (const { instance, to } of ended) {
      const message = `${instance}: stopped relaying connections to ${to}: ${reasons.get(instance)}`;
      this.#options.journal.log('info', 'vrrp.relay_ended', message, { instance, to });
    }
    this.#updateSysctls();
    await withConnectionExpiry(this.#options.temporarySysctls, () => this.#options.apply('a connection relay ended'));
    return ended.length;
  }

  #endLameDucks(instances: readonly InstanceReport[]): void {
    const { view, send } = this.#options;
    const names = instances.flatMap(({ name, lameDuckUntil }) => (lameDuckUntil === undefined ? [] : [name]));
    this.#lameDucks = new Map(
      names.map((name) => [name, this.#lameDucks.get(name) ?? new LameDuck(name, this.#options)]),
    );
    const config = this.#config;
    for (const [instance, lameDuck] of this.#lameDucks)
      if (config !== null && lameDuck.isFinished(config, view.table.entries)) send({ type: 'end-lame-duck', instance });
  }

  /** A lame duck that is MASTER of another instance does not sync every packet, because that applies to all traffic. */
  #updateSysctls(instances = this.#instances ?? []): void {
    const [config, { table }] = [this.#config, this.#options.view];
    const syncsByPackets = config !== null && isSyncActive(config) && !isSyncedByTime(config.sync);
    const ducks = instances.filter(({ lameDuckUntil }) => lameDuckUntil !== undefined);
    const isBusy =
      syncsByPackets && ducks.some(({ name }) => countInstanceConnections(config, name, table.entries) > 0);
    const isMaster = instances.some(({ state }) => state === 'MASTER');
    this.#options.temporarySysctls.setWanted({
      ...(this.#relays.length > 0 && this.#isMarked ? RELAY_SYSCTLS : {}),
      ...(isBusy && !isMaster ? LAME_DUCK_SYSCTLS : {}),
    });
  }

  #saveRelays(relays: readonly RelayProgress[]): void {
    this.#relays = relays;
    this.#file.write(this.#orders);
  }
}
