/**
 * Exchanges status messages between the agents of a cluster, every second and on every change. The messages also carry
 * the overrides and blocks (list-sync.ts). peer-state.ts has the rules for accepting them.
 */

import type { Address } from '../../model/address.ts';
import { listPeerSyncEndpoints, type PeerSyncEndpoint } from '../../model/config/peer-sync-settings.ts';
import { type Finding, hostFinding } from '../../model/finding.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { encodePeerMessage, type PeerSyncMessage } from '../wire/peer-message.ts';
import { FormerPeers } from './former-peers.ts';
import { concealHashes, revealHashes } from './keyed-config-hash.ts';
import { type ListBatch, ListSync, type ListSyncOptions } from './list-sync.ts';
import { PeerMasters, type PeersView } from './peer-masters.ts';
import { PeerMonitor, type SyncTimes } from './peer-monitor.ts';
import { PeerReceiver, parseMessage } from './peer-receiver.ts';
import { CONTACT_TIMEOUT_MS, getPeerAlarms, isInSync, isSilent, type LocalState, type Peer } from './peer-state.ts';
import { SignedTransport, type SignedTransportOptions } from './signed-transport.ts';

const BROADCAST_INTERVAL_MS = 1_000;
/**
 * A peer whose overrides or blocks differ gets an immediate reply, but only if nothing was sent to it for this
 * long. This limits the rate of replies.
 */
const MIN_REPLY_INTERVAL_MS = 200;

/** What a director tells its peers about its own work. */
export type DirectorStatus = Pick<
  PeerSyncMessage,
  | 'masters'
  | 'degradedVips'
  | 'standings'
  | 'failBacks'
  | 'writers'
  | 'relayedVips'
  | 'announcedVips'
  | 'isBusy'
  | 'offersResync'
  | 'testsSync'
>;

export interface PeerSyncOptions extends Omit<SignedTransportOptions, 'onMessage'>, ListSyncOptions {
  readonly readStatus: () => DirectorStatus;
  /** Called after each broadcast and each accepted message. */
  readonly onChange: () => void;
}

export class PeerSync {
  readonly #options: PeerSyncOptions;
  readonly #transport: SignedTransport;
  readonly #receiver: PeerReceiver;
  readonly #monitor: PeerMonitor;
  readonly #lists: ListSync;
  readonly #peerMasters = new PeerMasters();
  readonly #formerPeers = new FormerPeers();
  readonly #startedAt: number;
  readonly #lastSentMs = new Map<string, number>();
  #startMs: number | null = null;
  #stored: StoredConfig | null = null;
  /** The generation of the confirmed configuration while `#stored` is on trial. */
  #confirmedGeneration: number | undefined;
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
    this.#monitor = new PeerMonitor(journal);
    this.#lists = new ListSync(options);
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
    this.#lists.stop();
  }

  /** Switches to a new configuration and announces it to the peers immediately. */
  configure(stored: StoredConfig | null, confirmedGeneration?: number): void {
    const endpoints = stored === null ? [] : listPeerSyncEndpoints(stored.config);
    this.#stored = stored;
    this.#confirmedGeneration = confirmedGeneration;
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

  get view(): PeersView {
    const all = this.#transport.hasKey ? this.#receiver.peers : [];
    const nowMs = this.#options.clock.now();
    return {
      activated: this.#stored,
      toldGeneration: this.#toldGeneration,
      all,
      withOtherLists: all.filter((peer) => this.#lists.differsFrom(peer)),
      startedMs: this.#startMs,
      outdated: this.#monitor.outdatedConfig,
      getMasterStatus: (vips) => this.#peerMasters.getStatus(vips, all, nowMs),
    };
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

  /** The cluster's shared keys, newest first. */
  get keys(): readonly Uint8Array[] {
    return this.#transport.keys;
  }

  /**
   * Allows this director to become MASTER despite its outdated configuration, until an even newer generation appears.
   * @returns true if the outdated configuration was keeping this director from becoming MASTER
   */
  releaseOutdatedHold(): boolean {
    const wasHeld = this.#monitor.releaseOutdatedHold(
      this.#stored?.generation ?? 0,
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

  readFingerprints(): ReturnType<SignedTransport['readFingerprints']> {
    return this.#transport.readFingerprints();
  }

  alarms(): Finding[] {
    const { nowMs, sinceMs } = this.#getTimes();
    const removed = this.#formerPeers.alarms(nowMs);
    if (this.#receiver.peers.length === 0) return removed;
    if (this.#transport.problem !== null)
      return [hostFinding('agent.peer_sync', `cannot sync with the other directors: ${this.#transport.problem}`)];
    return [...getPeerAlarms(this.#receiver.peers, this.#getLocalState(), sinceMs, nowMs), ...removed];
  }

  get #toldGeneration(): number {
    return this.#confirmedGeneration ?? this.#stored?.generation ?? 0;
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
      digest: this.#lists.getDigest(this.#stored?.hash ?? ''),
      blockDigest: this.#options.blocks.digest,
      ...(this.#confirmedGeneration !== undefined && { isOnTrial: true }),
    };
  }

  /**
   * Returns the hash of the configuration whose names the messages to a peer use. That is the peer's configuration if
   * this director has had it, so that a peer that has not been updated yet needs to know nothing about a rename.
   */
  #chooseNames({ lastMessage }: Peer): string {
    const isKnown = lastMessage !== null && this.#options.overrides.knownConfigs.includes(lastMessage.hash);
    return isKnown ? lastMessage.hash : (this.#stored?.hash ?? '');
  }

  #sendToPeer(peer: Peer): void {
    const namesOf = this.#chooseNames(peer);
    const batches = this.#lists.takeBatches(peer, namesOf);
    this.#lastSentMs.set(peer.director, this.#options.clock.now());
    for (const batch of batches.length > 0 ? batches : [{ entries: [] }]) this.#send(peer.address, batch, namesOf);
  }

  #send(address: Address, content: ListBatch & Pick<PeerSyncMessage, 'isRecipientRemoved'>, namesOf: string): void {
    const local = this.#getLocalState();
    const heard = this.#receiver.peers.find((peer) => peer.address === address)?.lastMessage;
    const silentMs = this.#options.clock.now() - (heard?.atMs ?? this.#receiver.sinceMs);
    const message: PeerSyncMessage = {
      ...local,
      generation: this.#toldGeneration,
      ...(namesOf === local.hash ? {} : { namesOf, digest: this.#lists.getDigest(namesOf) }),
      director: this.#stored?.self ?? '',
      startedAt: this.#startedAt,
      counter: ++this.#counter,
      sentAt: this.#options.clock.wall(),
      acceptsKeyedHashes: true,
      ...(silentMs >= CONTACT_TIMEOUT_MS && { isRecipientUnheard: true }),
      ...this.#options.readStatus(),
      ...content,
    };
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
    this.#lists.receive(received);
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

  /** Replies immediately to a peer that has just started or has different overrides or blocks. */
  #reply(peer: Peer, hasRestarted: boolean): void {
    const agoMs = this.#options.clock.now() - (this.#lastSentMs.get(peer.director) ?? 0);
    if (hasRestarted || (this.#lists.differsFrom(peer) && agoMs >= MIN_REPLY_INTERVAL_MS)) this.#sendToPeer(peer);
  }

  #evaluate(): void {
    this.#monitor.evaluate(this.#stored?.generation ?? 0, this.#receiver.peers, this.#getTimes());
    this.#options.onChange();
  }
}
