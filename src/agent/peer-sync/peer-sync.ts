/**
 * Synchronises state between the agents of a cluster. Every second, and on every change, each agent sends its
 * configuration generation and the hashes of its overrides and blocks to all peers. The overrides and blocks themselves
 * go to peers whose hash differs. A director that learns of a newer configuration avoids becoming MASTER until it has
 * that configuration (outdated-config-hold.ts). A starting director waits briefly for a peer's message. peer-state.ts
 * has the rules for accepting messages.
 */

import type { Address } from '../../model/address.ts';
import {
  listPeerSyncEndpoints,
  type PeerSyncEndpoint,
  WAIT_FOR_PEERS_MS,
} from '../../model/config/peer-sync-settings.ts';
import type { BlockManager } from '../blocks/block-manager.ts';
import { serializeBlock } from '../blocks/block-set.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { OverrideSet } from '../ipvs/table/weight-override-set.ts';
import type { Datagrams } from '../kernel/peer-udp-sockets.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';
import type { BlockRecord } from '../wire/block.ts';
import { encodeEntry, encodePeerMessage, type PeerOverrideEntry, type PeerSyncMessage } from '../wire/peer-message.ts';
import { FormerPeers } from './former-peers.ts';
import { findHealthierPeer, type HealthierPeerQuery } from './healthier-peer.ts';
import { concealHashes, revealHashes } from './keyed-config-hash.ts';
import { buildOutdatedHolds, findRemovingPeer } from './outdated-config-hold.ts';
import { OverrideDigests, type SyncedOverrides } from './override-digests.ts';
import { batchEntries, toEntries, toOverrideSet } from './override-encoding.ts';
import { type PeerMasterStatus, PeerMasters } from './peer-masters.ts';
import { PeerMonitor, type SyncTimes } from './peer-monitor.ts';
import { type AcceptedMessage, PeerReceiver, parseMessage } from './peer-receiver.ts';
import {
  findMasterPeer,
  getPeerAlarms,
  hasDifferentBlocks,
  isInSync,
  isSilent,
  type LocalState,
  type Peer,
} from './peer-state.ts';
import { PendingBatches } from './pending-batches.ts';
import { SignedTransport } from './signed-transport.ts';

const BROADCAST_INTERVAL_MS = 1_000;
/**
 * A peer whose overrides or blocks differ gets an immediate reply, but only if nothing was sent to it for this
 * long. This limits the rate of replies.
 */
const MIN_REPLY_INTERVAL_MS = 200;
/**
 * The maximum number of datagrams sent to each peer in one broadcast. If the lists need more, the next
 * broadcast sends the rest.
 */
const MAX_BATCHES = 64;

/** The parts of a message that differ between the datagrams of one broadcast. */
type MessageContent = Pick<PeerSyncMessage, 'entries' | 'blocks' | 'isRecipientRemoved'>;

export interface PeerSyncOptions extends Runtime {
  readonly datagrams: Datagrams;
  readonly keyPath: string;
  readonly overrides: SyncedOverrides;
  readonly blocks: Pick<BlockManager, 'records' | 'digest' | 'isPending' | 'mergeFromPeer'>;
  /** Returns the first VIP of each instance for which this director is MASTER. */
  readonly masters: () => readonly string[];
  /**
   * Returns the first VIP of each VRRP instance that has a degraded service on this director. A service is degraded if
   * it lacks quorum, is in fail-open, or has fewer than half of its undrained realservers up.
   */
  readonly degradedVips: () => readonly string[];
  /** Returns the first VIP of each instance whose connections this director relays to the old MASTER. */
  readonly relayedVips: () => readonly string[];
  /** Returns the first VIP of each announcement whose lease this director renews. */
  readonly announcedVips?: () => readonly string[];
  readonly isBusy: () => boolean;
  readonly offersResync: () => boolean;
  /**
   * Merges the overrides received from a peer. This callback must call {@link PeerSync.broadcast} if anything changed.
   * @param configHash - the configuration whose realserver and service names `remote` uses
   */
  readonly mergeOverrides: (remote: OverrideSet, from: string, configHash: string) => void;
  /** Called when the holds, which keep this director from becoming MASTER, may have changed. */
  readonly onChange: () => void;
}

export class PeerSync {
  readonly #options: PeerSyncOptions;
  readonly #transport: SignedTransport;
  readonly #receiver: PeerReceiver;
  readonly #monitor: PeerMonitor;
  readonly #digests: OverrideDigests;
  readonly #peerMasters = new PeerMasters();
  readonly #formerPeers = new FormerPeers();
  readonly #startedAt: number;
  /** For each peer: when it was last sent a message, and the index of the next batch of overrides. */
  readonly #sendState = new Map<string, { atMs: number; next: number }>();
  /** Received entries that have not been merged yet, keyed by peer and by the names that they use. */
  readonly #pendingEntries: PendingBatches<PeerOverrideEntry>;
  readonly #pendingBlocks: PendingBatches<BlockRecord>;
  #startMs: number | null = null;
  #stored: StoredConfig | null = null;
  #self: PeerSyncEndpoint | undefined;
  #counter = 0;
  #cancelTimer = (): void => {};

  constructor(options: PeerSyncOptions) {
    const { clock, journal } = options;
    this.#options = options;
    this.#startedAt = clock.wall();
    this.#receiver = new PeerReceiver(clock, journal, (message) =>
      revealHashes(message, [this.#stored?.hash ?? '', ...options.overrides.knownConfigs], this.#transport.keys),
    );
    this.#pendingEntries = new PendingBatches(clock);
    this.#pendingBlocks = new PendingBatches(clock);
    this.#monitor = new PeerMonitor(journal);
    this.#digests = new OverrideDigests(options.overrides);
    this.#transport = new SignedTransport({ ...options, onMessage: (bytes, source) => this.#receive(bytes, source) });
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

  /** Switches to a new configuration and announces it to the peers immediately. */
  configure(stored: StoredConfig | null): void {
    const endpoints = stored === null ? [] : listPeerSyncEndpoints(stored.config);
    this.#stored = stored;
    this.#formerPeers.clear();
    this.#self = endpoints.find(({ director }) => director === stored?.self);
    this.#receiver.setPeers(this.#self === undefined ? [] : endpoints.filter((endpoint) => endpoint !== this.#self));
    this.broadcast();
  }

  /** Sends the current state to all peers immediately. */
  broadcast(): void {
    if (this.#startMs === null) return;
    // A director without peers listens too if it has a key, because it had peers once (former-peers.ts).
    this.#transport.bind(this.#self?.address);
    for (const peer of this.#receiver.peers) this.#sendToPeer(peer);
    this.#evaluate();
  }

  /** Returns the current holds. Each hold is a reason why this director may not become MASTER. */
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
    const { peers } = this.#receiver;
    const removedBy = findRemovingPeer(this.#stored?.generation ?? 0, peers)?.director;
    return buildOutdatedHolds({ ...outdatedConfig, ...this.#getTimes(), removedBy, instances, peers });
  }

  /** Returns whether a peer is MASTER of a virtual router with one of these VIPs. */
  getPeerMasterStatus(vips: readonly string[]): PeerMasterStatus {
    return this.#peerMasters.getStatus(vips, this.#receiver.peers, this.#getTimes().nowMs);
  }

  /** Whether a peer reports that it is MASTER for these VIPs, and that it relays none of their connections. */
  hasRelayEnded(vips: readonly string[]): boolean {
    const { sinceMs, nowMs } = this.#getTimes();
    const relayed = findMasterPeer(vips, this.#receiver.peers, sinceMs, nowMs)?.lastMessage?.relayedVips;
    return relayed !== undefined && !relayed.some((vip) => vips.includes(vip));
  }

  /** True if the peer has reported exactly this configuration. */
  peerHasConfig(director: string, { generation, hash }: Pick<StoredConfig, 'generation' | 'hash'>): boolean {
    const lastMessage = this.#receiver.peers.find((peer) => peer.director === director)?.lastMessage;
    return lastMessage?.generation === generation && lastMessage.hash === hash;
  }

  /**
   * Returns a peer that has recently reported all services of the queried VRRP instances as healthy, or null if there
   * is none.
   */
  findHealthierPeer(query: HealthierPeerQuery): string | null {
    return findHealthierPeer(this.#receiver.peers, query, this.#getTimes().nowMs);
  }

  /** True if any peer has stopped sending messages, or has a different configuration or different overrides. */
  get isAnyPeerOutOfSync(): boolean {
    return this.peers((ms) => ms).some((peer) => !peer.agrees);
  }

  /** Whether all peers run release 0.6.0 or later. Undefined if that depends on a peer that has not been heard. */
  get areAllPeersRecent(): boolean | undefined {
    const messages = this.#receiver.peers.map(({ lastMessage }) => lastMessage);
    if (messages.some((message) => message !== null && !message.acceptsKeyedHashes)) return false;
    return messages.length === 0 || messages.includes(null) ? undefined : true;
  }

  /** A silent peer counts too, because its traffic is about to arrive here. */
  get isAnyPeerBusy(): boolean {
    return this.#receiver.peers.some(({ lastMessage }) => lastMessage?.isBusy);
  }

  /** The peers with their last messages. Empty without a key, because none could be heard. */
  get contacts(): readonly Peer[] {
    return this.#transport.hasKey ? this.#receiver.peers : [];
  }

  /** The cluster's shared keys, newest first. */
  get keys(): readonly Uint8Array[] {
    return this.#transport.keys;
  }

  get outdatedConfig(): PeerMonitor['outdatedConfig'] {
    return this.#monitor.outdatedConfig;
  }

  /**
   * Allows this director to become MASTER despite its outdated configuration, until an even newer generation appears.
   * @returns true if the outdated configuration was keeping this director from becoming MASTER
   */
  releaseOutdatedHold(): boolean {
    const wasHeld = this.#monitor.releaseOutdatedHold(
      this.#getLocalState().generation,
      this.#receiver.peers,
      this.#getTimes(),
    );
    this.#options.onChange();
    return wasHeld;
  }

  /**
   * Returns the peers as shown in the agent's state.
   * @param toEpochMs - converts monotonic ms to epoch ms
   */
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

  /** Re-reads the key file and returns the key's fingerprint, or null if there is no usable key. */
  key(): string | null {
    return this.#transport.key();
  }

  alarms(): string[] {
    const { nowMs, sinceMs } = this.#getTimes();
    const removed = this.#formerPeers.alarms(nowMs);
    if (this.#receiver.peers.length === 0) return removed;
    if (this.#transport.problem !== null) return [`cannot sync with the other directors: ${this.#transport.problem}`];
    return [...getPeerAlarms(this.#receiver.peers, this.#getLocalState(), sinceMs, nowMs), ...removed];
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
      digest: this.#getDigest(this.#stored?.hash ?? ''),
      blockDigest: this.#options.blocks.digest,
      masters: this.#options.masters(),
      degradedVips: this.#options.degradedVips(),
    };
  }

  #getDigest(configHash: string): string {
    return this.#digests.get(configHash, this.#options.clock.wall());
  }

  #hasDifferentOverrides({ lastMessage }: Peer): boolean {
    return lastMessage !== null && lastMessage.digest !== this.#getDigest(lastMessage.namesOf ?? lastMessage.hash);
  }

  /** Whether the peer's overrides or blocks differ from those of this director. */
  hasDifferentLists(peer: Peer): boolean {
    return this.#hasDifferentOverrides(peer) || hasDifferentBlocks(peer, this.#options.blocks.digest);
  }

  /**
   * Returns the hash of the configuration whose names the messages to a peer use. That is the peer's configuration if
   * this director has had it, so that a peer that has not been updated yet needs to know nothing about a rename.
   */
  #chooseNames({ lastMessage }: Peer): string {
    const isKnown = lastMessage !== null && this.#options.overrides.knownConfigs.includes(lastMessage.hash);
    return isKnown ? lastMessage.hash : (this.#stored?.hash ?? '');
  }

  /**
   * Returns a description of the peer message that a starting director must receive before it may become MASTER, or
   * null if it need not wait. Without the cluster's shared key there is no wait, because no message could be verified.
   */
  #getStartupHoldReason(): string | null {
    const peers = this.#receiver.peers;
    const isOver = this.#startMs === null || this.#options.clock.now() >= this.#startMs + WAIT_FOR_PEERS_MS;
    if (isOver || peers.length === 0 || !this.#transport.hasKey) return null;
    const isAnswered = peers.some(({ lastMessage }) => lastMessage !== null);
    if (isAnswered && !peers.some((peer) => this.hasDifferentLists(peer)))
      return this.#options.blocks.isPending ? 'the firewall rules for blocked clients' : null;
    return `a peer sync message from ${peers.map(({ director }) => director).join(' or ')}`;
  }

  #sendToPeer(peer: Peer): void {
    const sendState = this.#sendState.get(peer.director) ?? { atMs: 0, next: 0 };
    const namesOf = this.#chooseNames(peer);
    const batches = this.#listBatches(peer, namesOf);
    const first = sendState.next < batches.length ? sendState.next : 0;
    const chosen = batches.slice(first, first + MAX_BATCHES);
    this.#sendState.set(peer.director, { atMs: this.#options.clock.now(), next: first + chosen.length });
    for (const content of chosen.length > 0 ? chosen : [{ entries: [] }]) this.#send(peer.address, content, namesOf);
  }

  /** The newest blocks come first, so that a change arrives with the first datagram however long the list is. */
  #listBatches(peer: Peer, namesOf: string): MessageContent[] {
    const { overrides, blocks } = this.#options;
    const entries = this.#hasDifferentOverrides(peer) ? toEntries(overrides.getOverrideSetFor(namesOf)) : [];
    const texts = hasDifferentBlocks(peer, blocks.digest) ? blocks.records.map(serializeBlock) : [];
    return [
      ...batchEntries(entries, (entry) => encodeEntry(entry).length).map((batch) => ({ entries: batch })),
      ...batchEntries(texts, (text) => Buffer.byteLength(text) + 2).map((batch) => ({ entries: [], blocks: batch })),
    ];
  }

  #send(address: Address, content: MessageContent, namesOf: string): void {
    const local = this.#getLocalState();
    const announcedVips = this.#options.announcedVips?.() ?? [];
    const message: PeerSyncMessage = {
      ...local,
      ...(namesOf === local.hash ? {} : { namesOf, digest: this.#getDigest(namesOf) }),
      director: this.#stored?.self ?? '',
      startedAt: this.#startedAt,
      counter: ++this.#counter,
      sentAt: this.#options.clock.wall(),
      acceptsKeyedHashes: true,
      relayedVips: this.#options.relayedVips(),
      ...(this.#options.isBusy() && { isBusy: true }),
      ...(this.#options.offersResync() && { offersResync: true }),
      ...(announcedVips.length > 0 && { announcedVips }),
      ...content,
    };
    const heard = this.#receiver.peers.find((peer) => peer.address === address)?.lastMessage;
    const isOlderRelease = heard != null && !heard.acceptsKeyedHashes;
    this.#transport.send((key) => encodePeerMessage(isOlderRelease ? message : concealHashes(message, key)), address);
  }

  #receive(bytes: Uint8Array | undefined, source: Address): void {
    if (this.#startMs === null) return;
    if (!this.#receiver.peers.some(({ address }) => address === source)) {
      this.#replyToFormerPeer(bytes, source);
      return;
    }
    const received = this.#receiver.receive(bytes, source, this.#getLocalState());
    if (received === undefined) return;
    this.#peerMasters.update(received.peer);
    this.#collect(received);
    this.#reply(received.peer, received.hasRestarted);
    this.#evaluate();
  }

  #replyToFormerPeer(bytes: Uint8Array | undefined, source: Address): void {
    const message = bytes === undefined ? undefined : parseMessage(bytes);
    if (typeof message !== 'object' || this.#stored === null) return;
    const sender = this.#formerPeers.receive(message, source, this.#stored, this.#options.clock.now());
    if (sender === undefined) return;
    this.#send(source, { entries: [], ...(sender.isRemoved ? { isRecipientRemoved: true } : {}) }, this.#stored.hash);
  }

  #collect({ peer: { director, lastMessage }, entries, blocks }: AcceptedMessage): void {
    const namesOf = lastMessage?.namesOf ?? lastMessage?.hash ?? '';
    this.#pendingEntries.add(`${director} ${namesOf}`, entries, (all) => {
      if (this.#startMs !== null) this.#options.mergeOverrides(toOverrideSet(all), director, namesOf);
    });
    this.#pendingBlocks.add(director, blocks, (all) => {
      if (this.#startMs !== null) this.#options.blocks.mergeFromPeer(all, director);
    });
  }

  /** Replies immediately to a peer that has just started or has different overrides or blocks. */
  #reply(peer: Peer, hasRestarted: boolean): void {
    const agoMs = this.#options.clock.now() - (this.#sendState.get(peer.director)?.atMs ?? 0);
    if (hasRestarted || (this.hasDifferentLists(peer) && agoMs >= MIN_REPLY_INTERVAL_MS)) this.#sendToPeer(peer);
  }

  #evaluate(): void {
    this.#monitor.evaluate(this.#getLocalState().generation, this.#receiver.peers, this.#getTimes());
    this.#options.onChange();
  }
}
