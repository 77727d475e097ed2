/** Keeps the list of peers and decides whether to accept each message from their addresses. */

import type { Address } from '../../model/address.ts';
import type { PeerSyncEndpoint } from '../../model/config/peer-sync-settings.ts';
import { parseBlockRecords } from '../blocks/block-schema.ts';
import type { Clock } from '../kernel/clock.ts';
import { overridesSchema } from '../overrides/override-schema.ts';
import type { Journal } from '../runtime/journal.ts';
import { findProblem } from '../runtime/json-validator.ts';
import type { BlockRecord } from '../wire/block.ts';
import { MalformedError } from '../wire/byte-cursor.ts';
import { decodePeerMessage, type PeerSyncMessage } from '../wire/peer-message.ts';
import { toOverrideSet } from './override-encoding.ts';
import {
  findClockProblem,
  findSenderProblem,
  isSilent,
  type LocalState,
  type Peer,
  type PeerMessage,
} from './peer-state.ts';
import { ReplayFilter } from './replay-filter.ts';

export interface AcceptedMessage {
  readonly peer: Peer;
  readonly entries: PeerSyncMessage['entries'];
  readonly blocks: readonly BlockRecord[];
  /** True if the peer's agent has restarted since its previous message. */
  readonly hasRestarted: boolean;
}

export class PeerReceiver {
  readonly #clock: Clock;
  readonly #journal: Journal;
  readonly #revealHashes: (message: PeerMessage) => PeerMessage;
  readonly #replays = new ReplayFilter();
  #peers: ReadonlyMap<string, Peer> = new Map();
  #sinceMs = 0;

  constructor(clock: Clock, journal: Journal, revealHashes: (message: PeerMessage) => PeerMessage) {
    this.#revealHashes = revealHashes;
    this.#clock = clock;
    this.#journal = journal;
  }

  get peers(): readonly Peer[] {
    return [...this.#peers.values()];
  }

  /** When this director started listening for peers, in monotonic ms. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /**
   * Sets the peers of a new configuration. Peers with an unchanged address keep their state. Their last messages may
   * have the keyed hash of this configuration, which can be recognised only now.
   */
  setPeers(endpoints: readonly PeerSyncEndpoint[]): void {
    if (this.#peers.size === 0) this.#sinceMs = this.#clock.now();
    this.#peers = new Map(
      endpoints.map((endpoint): [string, Peer] => {
        const known = this.#peers.get(endpoint.director);
        if (known?.address !== endpoint.address)
          return [endpoint.director, { ...endpoint, lastMessage: null, lastRejection: null }];
        const lastMessage = known.lastMessage && this.#revealHashes(known.lastMessage);
        return [endpoint.director, { ...known, lastMessage }];
      }),
    );
  }

  /**
   * Checks a received datagram and returns its message.
   * @param bytes - the payload, or undefined if no key matches its signature
   * @returns the accepted message, or undefined if the message is rejected or replayed
   */
  receive(bytes: Uint8Array | undefined, source: Address, local: LocalState): AcceptedMessage | undefined {
    const peer = this.peers.find(({ address }) => address === source);
    if (peer === undefined) return undefined;
    const message = bytes === undefined ? WRONG_KEY : parseMessage(bytes);
    if (typeof message === 'string') return this.#reject(peer, message);
    if (!this.#replays.isNew(message)) return undefined;
    const senderProblem = findSenderProblem(message, local, peer.director);
    if (senderProblem !== null) return this.#reject(peer, senderProblem);
    const clockProblem = findClockProblem(message, this.#clock.wall());
    if (clockProblem === null) return this.#accept({ ...peer, lastRejection: null }, message);
    // Despite the clock problem, accept the message if the peer has a newer configuration, or had one in its last
    // message. Otherwise, a peer that returns to an older configuration would count as newer forever.
    const generation = Math.max(message.generation, peer.lastMessage?.generation ?? 0);
    if (generation <= local.generation) return this.#reject(peer, clockProblem);
    // The signature proves that a newer configuration exists, however old the message is. Drains and blocks are
    // ordered by their timestamps and a health report must be recent, so they are left out.
    return this.#accept(this.#recordRejection(peer, clockProblem), {
      ...message,
      entries: [],
      blocks: [],
      degradedVips: null,
    });
  }

  #accept(peer: Peer, message: PeerSyncMessage): AcceptedMessage {
    const { entries, blocks = [], cluster: _, director, ...rest } = message;
    const updated: Peer = { ...peer, lastMessage: this.#revealHashes({ ...rest, atMs: this.#clock.now() }) };
    this.#replays.record(message);
    this.#peers = new Map(this.#peers).set(director, updated);
    return {
      peer: updated,
      entries,
      blocks: parseBlockRecords(blocks),
      hasRestarted: peer.lastMessage?.startedAt !== rest.startedAt,
    };
  }

  /**
   * Logs and stores why a peer's message was rejected. Does nothing while valid messages still arrive from that peer,
   * because the rejected datagram may then be forged or signed with an old key.
   */
  #reject(peer: Peer, reason: string): undefined {
    if (peer.lastMessage !== null && !isSilent(peer, this.#sinceMs, this.#clock.now())) return;
    this.#peers = new Map(this.#peers).set(peer.director, this.#recordRejection(peer, reason));
  }

  #recordRejection(peer: Peer, reason: string): Peer {
    const { director, lastRejection } = peer;
    if (lastRejection?.reason !== reason) {
      this.#journal.log('warning', 'agent.peer_rejected', `rejected a peer sync message from ${director}: ${reason}`, {
        director,
      });
    }
    return { ...peer, lastRejection: { atMs: this.#clock.now(), reason } };
  }
}

const WRONG_KEY = 'it signs with a different key; run `lvsctl apply` to install the same key on all directors';

/** Returns the message, or the reason why it is invalid. */
export function parseMessage(bytes: Uint8Array): PeerSyncMessage | string {
  try {
    const message = decodePeerMessage(bytes);
    return findProblem(overridesSchema, toOverrideSet(message.entries).overrides, 'entries') ?? message;
  } catch (error) {
    if (error instanceof MalformedError) return error.message;
    throw error;
  }
}
