/**
 * Copies the connection tables of the peers, and offers this director's table to them. The kernel syncs a connection
 * only when it has traffic, so a director that has been away would never learn the idle ones.
 */

import type { Address } from '../../model/address.ts';
import { KERNEL_DEFAULT_TIMEOUTS } from '../../model/config/connection-sync.ts';
import { canRelayConnections } from '../../model/config/listeners.ts';
import { listPeerSyncEndpoints, PEER_SYNC_PORT } from '../../model/config/peer-sync-settings.ts';
import type { ResyncState } from '../../model/status/agent-state.ts';
import { formatResync, isUnderWay, RESYNC_LIMIT_MS } from '../../model/status/resync.ts';
import type { IpvsTimeouts } from '../../model/table/ipvs.ts';
import type { TableStatus } from '../../model/table/table-inputs.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Clock } from '../kernel/clock.ts';
import type { SyncEndpoint } from '../kernel/local-sync-daemon.ts';
import type { PeersView } from '../peer-sync/peer-masters.ts';
import { isInContact, listPeerMasters, type Peer } from '../peer-sync/peer-state.ts';
import type { Journal } from '../runtime/journal.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { Mapping } from '../wire/ctnetlink.ts';
import { Channel } from './channel.ts';
import { type ConnectionTableAccess, type CopyOptions, copyTable } from './copy-table.ts';
import { fetchMappings, serveMappings } from './exchange-mappings.ts';
import { nextSchema, openingSchema } from './messages.ts';
import { selectEntries } from './offered-entries.ts';
import { type Attempt, formatFailure, PeerResync } from './peer-resync.ts';
import { countEntries, serveTable, type TableSource } from './serve-table.ts';
import type { ResyncTransport } from './tls-transport.ts';

/** An older kernel lists this many entries in a second or two. */
const SMALL_TABLE = 30_000;

export interface ResyncManagerOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly resyncTransport: ResyncTransport;
  readonly connectionTable: ConnectionTableAccess;
  readonly view: {
    readonly stored: StoredConfig | null;
    readonly table: TableStatus;
    readonly peers: PeersView;
    readonly vrrp: {
      readonly isConnected: boolean;
      readonly reported: object | null;
      readonly instances: readonly InstanceReport[];
    };
  };
  readonly keys: () => readonly Uint8Array[];
  readonly relayedVips: () => readonly string[];
  readonly readTimeouts: () => Promise<IpvsTimeouts>;
  readonly templates: CopyOptions['templates'];
  readonly listMappings: () => Promise<Mapping[]>;
  /** Called when a resync has ended. */
  readonly onChange: () => void;
}

interface Setup extends StoredConfig {
  readonly address: Address;
  readonly endpoint: SyncEndpoint;
}

export class ResyncManager {
  readonly #options: ResyncManagerOptions;
  readonly #listener: ReturnType<ResyncTransport['createListener']>;
  /** The channel on which each peer is copying this director's table, and that for its mappings. */
  readonly #served = new Map<string, Channel>();
  #resyncs = new Map<string, PeerResync>();
  /** null if this director has no connection sync. */
  #setup: Setup | null = null;
  #lastFailure = '';

  constructor(options: ResyncManagerOptions) {
    this.#options = options;
    this.#listener = options.resyncTransport.createListener({
      keys: options.keys,
      isPeer: (source) => options.view.peers.all.some(({ address }) => address === source),
      onStream: (stream, source) => void this.#serve(new Channel(options.clock, stream), source),
    });
  }

  /** @param stored - null stops all resyncs */
  configure(stored: StoredConfig | null): void {
    const before = this.#setup;
    this.#setup = stored && toSetup(stored);
    const isNewChannel = JSON.stringify(before?.endpoint) !== JSON.stringify(this.#setup?.endpoint);
    for (const resync of this.#resyncs.values()) {
      if (isNewChannel) resync.interrupt();
      // The new configuration may have the services of the entries that were left out.
      if (isNewChannel || resync.state.unknown > 0) resync.request();
    }
    if (this.#setup === null) for (const channel of this.#served.values()) channel.close();
    this.update();
  }

  /** Starts the resyncs that are due. Call this at every peer sync message, and about once a second. */
  update(): void {
    const { clock, journal, onChange } = this.#options;
    const peers = this.#setup === null ? [] : this.#options.view.peers.all;
    this.#listener.bind(peers.length === 0 ? undefined : this.#setup?.address);
    const canLoad = (): boolean => this.#canLoad();
    const before = this.#resyncs;
    this.#resyncs = new Map();
    for (const peer of peers) {
      const onEnd = (): void => {
        this.update();
        onChange();
      };
      const resync =
        before.get(peer.director) ??
        new PeerResync(peer, { clock, journal, canLoad, copy: (...given) => this.#copy(...given), onEnd });
      this.#resyncs.set(peer.director, resync);
      resync.update(peer);
    }
    for (const [director, resync] of before) if (!this.#resyncs.has(director)) resync.interrupt();
  }

  /** Whether the receiving sync daemon runs, and the VRRP roles are known. */
  #canLoad(): boolean {
    const { table, vrrp, stored } = this.#options.view;
    return table.hearsSync && (vrrp.reported !== null || stored?.config.instances.length === 0);
  }

  /** Copies the tables of all peers again. */
  request(): void {
    for (const resync of this.#resyncs.values()) resync.request();
    this.update();
  }

  /** Call this after one or more VRRP transitions. */
  onTransitions(transitions: readonly { readonly from: string; readonly to: string }[]): void {
    const hasTakenOver = transitions.some(({ to }) => to === 'MASTER');
    // The peer's entries are now older than those of this director, and must no longer replace them.
    if (hasTakenOver) for (const resync of this.#resyncs.values()) resync.interrupt();
    // The fault may have been a link that carries connection sync but no peer sync.
    const hasRecovered = transitions.some(({ from }) => from === 'FAULT');
    if (hasRecovered || (hasTakenOver && this.#needsLastEntries())) this.request();
  }

  /** The old MASTER's kernel holds back its last sync message for up to 3 s, and no relay saves a NAT connection. */
  #needsLastEntries(): boolean {
    const { clock, view } = this.#options;
    const isPlanned = view.peers.all.every((peer) => isInContact(peer, clock.now()));
    return (
      isPlanned &&
      !this.#setup?.config.services.every(canRelayConnections) &&
      countEntries(view.table.entries) <= SMALL_TABLE
    );
  }

  get isOffered(): boolean {
    return this.#listener.isListening;
  }

  /** undefined if this director copies no tables. */
  get isUnderWay(): boolean | undefined {
    return this.states?.some(isUnderWay);
  }

  get states(): ResyncState[] | undefined {
    return this.#resyncs.size === 0 ? undefined : [...this.#resyncs.values()].map(({ state }) => state);
  }

  get alarms(): string[] {
    const { clock, view } = this.#options;
    const { problem } = this.#listener;
    // Without contact, peer sync has an alarm for the same cause.
    const isClosed = problem !== null && view.peers.all.some((peer) => isInContact(peer, clock.now()));
    return [
      ...(isClosed
        ? [
            `the other directors cannot copy this director's connection table: ${problem}; free TCP port ${PEER_SYNC_PORT}`,
          ]
        : []),
      ...(this.states ?? []).flatMap((resync) => this.#findAlarm(resync) ?? []),
    ];
  }

  #findAlarm(resync: ResyncState): string | undefined {
    const { director, state, problem, startedAt } = resync;
    if (state === 'failed') return formatFailure(director, problem);
    if (state !== 'incomplete' || this.#setup === null) return undefined;
    const { config } = this.#setup;
    // After the longest timeout, the missing entries have expired or been synced.
    const { tcp, udp } = config.ipvs.timeoutsMs;
    const longestMs = config.services.reduce(
      (ms, { persistence }) => Math.max(ms, persistence?.timeoutMs ?? 0),
      Math.max(tcp ?? KERNEL_DEFAULT_TIMEOUTS.tcpMs, udp ?? KERNEL_DEFAULT_TIMEOUTS.udpMs),
    );
    if (this.#options.clock.wall() - (startedAt ?? 0) >= longestMs) return undefined;
    return `${formatResync(resync)}; after ${RESYNC_LIMIT_MS / 60_000} minutes it has stopped, so a failover can lose idle connections; Linux 6.14 or later on ${director} lists a large table much faster`;
  }

  async #copy(peer: Peer, attempt: Attempt): Promise<void> {
    const { clock, connectionTable, templates } = this.#options;
    const { signal } = attempt;
    await this.#withChannel(peer, (channel, { config, endpoint }) => {
      signal.addEventListener('abort', () => channel.close());
      signal.throwIfAborted();
      return copyTable({
        ...connectionTable,
        ...attempt,
        channel,
        config,
        endpoint,
        templates,
        now: () => clock.now(),
      });
    });
  }

  /** @throws Error */
  fetchMappings(peer: Peer): Promise<Mapping[]> {
    return this.#withChannel(peer, fetchMappings);
  }

  async #withChannel<T>(peer: Peer, work: (channel: Channel, setup: Setup) => Promise<T>): Promise<T> {
    const { clock, keys, resyncTransport } = this.#options;
    const setup = this.#setup;
    if (setup === null) throw new Error('connection sync is off');
    const channel = new Channel(clock, await resyncTransport.connect(setup.address, peer.address, keys()));
    try {
      return await work(channel, setup);
    } finally {
      channel.close();
    }
  }

  async #serve(channel: Channel, source: Address): Promise<void> {
    let key = '';
    try {
      const opening = await channel.receive(openingSchema);
      key = `${source} ${opening.type}`;
      this.#served.get(key)?.close();
      this.#served.set(key, channel);
      if (opening.type === 'ask-mappings') await serveMappings(channel, await this.#options.listMappings());
      else if (this.#setup !== null) await serveTable(channel, opening.hasStarted, this.#describeTable(this.#setup));
    } catch (error) {
      await this.#reportFailure(channel, (error as Error).message);
    }
    channel.close();
    if (this.#served.get(key) === channel) this.#served.delete(key);
  }

  #describeTable({ config }: Setup): TableSource {
    const { clock, connectionTable, view, readTimeouts, relayedVips } = this.#options;
    const getRoles = () => ({
      reports: view.vrrp.instances,
      peerMasters: listPeerMasters(view.peers.all, clock.now()),
      relayedVips: relayedVips(),
    });
    const select = (hasStarted: boolean) => selectEntries(config, getRoles(), hasStarted);
    return { ...connectionTable, table: () => view.table.entries, readTimeouts, select, now: () => clock.now() };
  }

  /** The receiver raises the alarm and tries again. It closes the channel when it has read the cause. */
  async #reportFailure(channel: Channel, cause: string): Promise<void> {
    if (channel.isClosed) return;
    const message = `cannot send the connection table to another director: ${cause}`;
    if (cause !== this.#lastFailure) this.#options.journal.log('warning', 'ipvs.resync_failed', message);
    this.#lastFailure = cause;
    channel.send({ type: 'failure', cause });
    await channel.receive(nextSchema).catch(() => {});
  }
}

function toSetup(stored: StoredConfig): Setup | null {
  const { config, self } = stored;
  const address = listPeerSyncEndpoints(config).find(({ director }) => director === self)?.address;
  const endpoint = config.services.length === 0 ? undefined : findSyncEndpoint(config, self);
  return address === undefined || endpoint === undefined ? null : { ...stored, address, endpoint };
}
