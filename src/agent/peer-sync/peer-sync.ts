/**
 * The exchange between the agents of a cluster: once a second, and at every change, each tells every other one which
 * configuration it has and what it knows of drains. A director that hears of a newer configuration is held as BACKUP until it
 * has that; one that starts waits a moment for somebody's word. What the words mean is in peers.ts and src/agent/ipvs/table/override-set.ts.
 */

import type { Address } from '../../model/address.ts';
import { listPeerSyncEndpoints, type PeerSyncEndpoint, WAIT_FOR_PEERS_MS } from '../../model/config/peer-sync.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { type OverrideSet, serializeOverrideSet } from '../ipvs/table/override-set.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Datagrams } from '../kernel/datagrams.ts';
import type { Journal } from '../runtime/journal.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';
import { encodePeerMessage, type PeerOverrideEntry } from '../wire/peer-message.ts';
import { sha256 } from './datagram-signature.ts';
import { findHealthierPeer, type HealthierPeerQuery } from './healthier-peer.ts';
import { buildOutdatedHolds } from './outdated-config-hold.ts';
import { batchEntries, toEntries, toOverrideSet } from './override-entries.ts';
import { type PeerMasterStatus, PeerMasters } from './peer-masters.ts';
import { PeerMonitor, type SyncTimes } from './peer-monitor.ts';
import { PeerReceiver } from './peer-receiver.ts';
import { getPeerAlarms, isInSync, isSilent, type LocalState, type Peer } from './peer-state.ts';
import { SignedTransport } from './signed-transport.ts';

const BROADCAST_INTERVAL_MS = 1_000;
/** An answer to one that knows other things is not given more often. */
const MIN_REPLY_INTERVAL_MS = 200;
/** A long list comes in many datagrams, and is written to the disk once. */
const MERGE_DELAY_MS = 20;
/** Datagrams to one peer in one go: a longer list goes on where it stopped, the next time. */
const MAX_BATCHES = 64;
/** Of a hash: enough that two lists never have the same by chance. */
const DIGEST_LENGTH = 32;

export interface PeerSyncOptions {
  readonly clock: Clock;
  readonly datagrams: Datagrams;
  readonly journal: Journal;
  readonly keyPath: string;
  readonly overrideSet: () => OverrideSet;
  /** First addresses of the virtual routers that this director is MASTER of. */
  readonly masters: () => readonly string[];
  /** First addresses of those whose services this director does not see well. */
  readonly degradedVips: () => readonly string[];
  /** What other directors know of drains; afterwards {@link Exchange.tell} is called if that was news. */
  readonly mergeOverrides: (remote: OverrideSet, from: string) => void;
  /** The holds may be others now. */
  readonly onChange: () => void;
}

export class PeerSync {
  readonly #options: PeerSyncOptions;
  readonly #transport: SignedTransport;
  readonly #receiver: PeerReceiver;
  readonly #monitor: PeerMonitor;
  readonly #peerMasters = new PeerMasters();
  readonly #startedAt: number;
  /** By director: when it was told last, and which part of a long list comes next. */
  readonly #sendState = new Map<string, { atMs: number; next: number }>();
  /** By director, until they are learnt. */
  readonly #pendingEntries = new Map<string, PeerOverrideEntry[]>();
  #startMs: number | null = null;
  #stored: StoredConfig | null = null;
  #self: PeerSyncEndpoint | undefined;
  #counter = 0;
  #digest: { readonly overrideSet: OverrideSet; readonly second: number; readonly text: string } | null = null;
  #cancelTimer = (): void => {};

  constructor(options: PeerSyncOptions) {
    const { clock, datagrams, keyPath, journal } = options;
    this.#options = options;
    this.#startedAt = clock.wall();
    this.#receiver = new PeerReceiver(clock, journal);
    this.#monitor = new PeerMonitor(journal);
    this.#transport = new SignedTransport({
      datagrams,
      keyPath,
      wall: () => clock.wall(),
      onMessage: (bytes, source) => this.#receive(bytes, source),
    });
  }

  start(): void {
    this.#startMs = this.#options.clock.now();
    this.#tick();
  }

  stop(): void {
    this.#startMs = null;
    this.#cancelTimer();
    this.#transport.close();
  }

  /** Another configuration is in force; the others are told at once. */
  configure(stored: StoredConfig | null): void {
    const points = stored === null ? [] : listPeerSyncEndpoints(stored.config);
    this.#stored = stored;
    this.#self = points.find(({ director }) => director === stored?.self);
    this.#receiver.setPeers(this.#self === undefined ? [] : points.filter((point) => point !== this.#self));
    this.broadcast();
  }

  /** Says what is the case now to all others, at once. */
  broadcast(): void {
    if (this.#startMs === null) return;
    this.#transport.bind(this.#receiver.peers.length > 0 ? this.#self?.address : undefined);
    for (const peer of this.#receiver.peers) this.#sendToPeer(peer);
    this.#evaluate();
  }

  /** What keeps this director from becoming MASTER. */
  holds(): Hold[] {
    const startupReason = this.#getStartupHoldReason();
    if (startupReason === null || this.#startMs === null) return this.#getOutdatedHolds();
    const startupHold = {
      instance: null,
      reason: startupReason,
      untilMs: this.#startMs + WAIT_FOR_PEERS_MS,
      endsAlone: false,
    };
    return [startupHold, ...this.#getOutdatedHolds()];
  }

  #getOutdatedHolds(): Hold[] {
    const { outdatedConfig } = this.#monitor;
    const { config, self } = this.#stored ?? {};
    if (outdatedConfig === null || config === undefined) return [];
    const instances = config.instances.filter(({ speakers }) => speakers.some(({ director }) => director === self));
    return buildOutdatedHolds({ ...outdatedConfig, ...this.#getTimes(), instances, peers: this.#receiver.peers });
  }

  /** Whether another director is MASTER of a virtual router with one of these addresses. */
  getPeerMasterStatus(vips: readonly string[]): PeerMasterStatus {
    return this.#peerMasters.getStatus(vips, this.#receiver.peers, this.#getTimes().nowMs);
  }

  /** Whether another director has told that it has this very configuration. */
  peerHasConfig(director: string, { generation, hash }: Pick<StoredConfig, 'generation' | 'hash'>): boolean {
    const lastMessage = this.#receiver.peers.find((peer) => peer.director === director)?.lastMessage;
    return lastMessage?.generation === generation && lastMessage.hash === hash;
  }

  /** Another director that has said just now that it sees all of these well. */
  findHealthierPeer(query: HealthierPeerQuery): string | null {
    return findHealthierPeer(this.#receiver.peers, query, this.#getTimes().nowMs);
  }

  /** Somebody was not heard, or does not know the same. */
  get isAnyPeerOutOfSync(): boolean {
    return this.peers((ms) => ms).some((peer) => !peer.agrees);
  }

  get outdatedConfig(): PeerMonitor['outdatedConfig'] {
    return this.#monitor.outdatedConfig;
  }

  /** Lets go of a director that is held for its old configuration, until there is a still newer one. @returns whether it was held */
  releaseOutdatedHold(): boolean {
    const wasHeld = this.#monitor.releaseOutdatedHold(
      this.#getLocalState().generation,
      this.#receiver.peers,
      this.#getTimes(),
    );
    this.#options.onChange();
    return wasHeld;
  }

  /** As the agent's state shows them. @param wallOf epoch ms of a monotonic time */
  peers(toEpochMs: (ms: number) => number) {
    const [local, { nowMs, sinceMs }] = [this.#getLocalState(), this.#getTimes()];
    return this.#receiver.peers.map((peer) => ({
      director: peer.director,
      address: peer.address,
      heardAt: peer.lastMessage === null ? null : toEpochMs(peer.lastMessage.atMs),
      generation: peer.lastMessage?.generation ?? null,
      agrees: isInSync(peer, local) && !isSilent(peer, sinceMs, nowMs),
    }));
  }

  /** Fingerprint of the key in its file, read now; null: there is none. */
  key(): string | null {
    return this.#transport.key();
  }

  alarms(): string[] {
    if (this.#receiver.peers.length === 0) return [];
    if (this.#transport.problem !== null) return [`no exchange with the other directors: ${this.#transport.problem}`];
    const { nowMs, sinceMs } = this.#getTimes();
    return getPeerAlarms(this.#receiver.peers, this.#getLocalState(), sinceMs, nowMs);
  }

  #tick(): void {
    const { clock } = this.#options;
    this.broadcast();
    this.#cancelTimer = clock.setTimer(clock.now() + BROADCAST_INTERVAL_MS, () => this.#tick());
  }

  #getTimes(): SyncTimes {
    const { clock } = this.#options;
    return { nowMs: clock.now(), wallMs: clock.wall(), sinceMs: this.#receiver.sinceMs };
  }

  #getLocalState(): LocalState {
    return {
      cluster: this.#stored?.config.cluster ?? '',
      generation: this.#stored?.generation ?? 0,
      hash: this.#stored?.hash ?? '',
      digest: this.#getDigest(),
      masters: this.#options.masters(),
      blind: this.#options.degradedVips(),
    };
  }

  /** Made again when something was said, and once a second for what runs out. */
  #getDigest(): string {
    const overrideSet = this.#options.overrideSet();
    const wallMs = this.#options.clock.wall();
    const second = Math.floor(wallMs / 1000);
    if (this.#digest?.overrideSet !== overrideSet || this.#digest.second !== second) {
      this.#digest = {
        overrideSet,
        second,
        text: sha256(serializeOverrideSet(overrideSet, wallMs)).slice(0, DIGEST_LENGTH),
      };
    }
    return this.#digest.text;
  }

  /** At the start: for whom; null: not any more. Without a key nobody can be understood. */
  #getStartupHoldReason(): string | null {
    const peers = this.#receiver.peers;
    const isOver = this.#startMs === null || this.#options.clock.now() >= this.#startMs + WAIT_FOR_PEERS_MS;
    if (isOver || peers.length === 0 || !this.#transport.hasKey) return null;
    const digest = this.#getDigest();
    const isAnswered = peers.some(({ lastMessage }) => lastMessage !== null);
    if (isAnswered && peers.every(({ lastMessage }) => lastMessage === null || lastMessage.digest === digest))
      return null;
    return `word from ${peers.map(({ director }) => director).join(' or ')}`;
  }

  #sendToPeer(peer: Peer): void {
    const sendState = this.#sendState.get(peer.director) ?? { atMs: 0, next: 0 };
    const hasDifferentOverrides = peer.lastMessage !== null && peer.lastMessage.digest !== this.#getDigest();
    const batches = hasDifferentOverrides ? batchEntries(toEntries(this.#options.overrideSet())) : [];
    const first = sendState.next < batches.length ? sendState.next : 0;
    const chosen = batches.slice(first, first + MAX_BATCHES);
    this.#sendState.set(peer.director, { atMs: this.#options.clock.now(), next: first + chosen.length });
    for (const entries of chosen.length > 0 ? chosen : [[]]) this.#send(peer, entries);
  }

  #send({ address }: Peer, entries: readonly PeerOverrideEntry[]): void {
    const bytes = encodePeerMessage({
      ...this.#getLocalState(),
      director: this.#stored?.self ?? '',
      startedAt: this.#startedAt,
      counter: ++this.#counter,
      sentAt: this.#options.clock.wall(),
      entries,
    });
    this.#transport.send(bytes, address);
  }

  #receive(bytes: Uint8Array | undefined, source: Address): void {
    if (this.#startMs === null) return;
    const received = this.#receiver.receive(bytes, source, this.#getLocalState());
    if (received === undefined) return;
    this.#peerMasters.update(received.peer);
    if (received.entries.length > 0) this.#collect(received.peer.director, received.entries);
    this.#reply(received.peer, received.hasRestarted);
    this.#evaluate();
  }

  #collect(director: string, entries: readonly PeerOverrideEntry[]): void {
    const { clock, mergeOverrides } = this.#options;
    const waiting = this.#pendingEntries.get(director);
    this.#pendingEntries.set(director, [...(waiting ?? []), ...entries]);
    if (waiting !== undefined) return;
    clock.setTimer(clock.now() + MERGE_DELAY_MS, () => {
      const all = this.#pendingEntries.get(director) ?? [];
      this.#pendingEntries.delete(director);
      if (this.#startMs !== null) mergeOverrides(toOverrideSet(all), director);
    });
  }

  /** One that has just started, or knows other things of realservers, is told at once. */
  #reply(peer: Peer, isNew: boolean): void {
    const agoMs = this.#options.clock.now() - (this.#sendState.get(peer.director)?.atMs ?? 0);
    const hasDifferentOverrides = peer.lastMessage?.digest !== this.#getDigest();
    if (isNew || (hasDifferentOverrides && agoMs >= MIN_REPLY_INTERVAL_MS)) this.#sendToPeer(peer);
  }

  #evaluate(): void {
    this.#monitor.evaluate(this.#getLocalState().generation, this.#receiver.peers, this.#getTimes());
    this.#options.onChange();
  }
}
