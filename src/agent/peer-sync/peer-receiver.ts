/** The other directors, and what of all that comes in under their addresses is believed. */

import type { Address } from '../../model/address.ts';
import type { PeerSyncEndpoint } from '../../model/config/peer-sync.ts';
import type { Clock } from '../kernel/clock.ts';
import { overridesSchema } from '../overrides/override-schema.ts';
import type { Journal } from '../runtime/journal.ts';
import { MalformedError } from '../wire/byte-cursor.ts';
import { decodePeerMessage, type PeerSyncMessage } from '../wire/peer-message.ts';
import { toOverrideSet } from './override-entries.ts';
import { findMessageProblem, isNewMessage, isSilent, type LocalState, type Peer } from './peer-state.ts';

/** Somebody has said something that is believed. */
export interface AcceptedMessage {
  readonly peer: Peer;
  readonly entries: PeerSyncMessage['entries'];
  /** It has started since it was heard last. */
  readonly hasRestarted: boolean;
}

export class PeerReceiver {
  readonly #clock: Clock;
  readonly #journal: Journal;
  #peers: ReadonlyMap<string, Peer> = new Map();
  #sinceMs = 0;

  constructor(clock: Clock, journal: Journal) {
    this.#clock = clock;
    this.#journal = journal;
  }

  get peers(): readonly Peer[] {
    return [...this.#peers.values()];
  }

  /** CLOCK_MONOTONIC ms from when on somebody is listened for. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** Who is heard from now on; those who stay are not forgotten. */
  setPeers(points: readonly PeerSyncEndpoint[]): void {
    if (this.#peers.size === 0) this.#sinceMs = this.#clock.now();
    this.#peers = new Map(
      points.map((point) => {
        const known = this.#peers.get(point.director);
        return [
          point.director,
          known?.address === point.address ? known : { ...point, lastMessage: null, lastRejection: null },
        ];
      }),
    );
  }

  /** @param bytes undefined: what came was sealed with none of our keys. @returns undefined: it is not believed, or is a repetition */
  receive(bytes: Uint8Array | undefined, source: Address, local: LocalState): AcceptedMessage | undefined {
    const peer = this.peers.find(({ address }) => address === source);
    if (peer === undefined) return undefined;
    const message = bytes === undefined ? WRONG_KEY : parseMessage(bytes);
    if (typeof message === 'string') return this.#reject(peer, message);
    if (!isNewMessage(message, peer.lastMessage, this.#clock.now())) return undefined;
    const problem = findMessageProblem(message, local, peer.director, this.#clock.wall());
    return problem === null ? this.#accept(peer, message) : this.#reject(peer, problem);
  }

  #accept(peer: Peer, { entries, cluster: _, director, ...rest }: PeerSyncMessage): AcceptedMessage {
    const updated: Peer = { ...peer, lastMessage: { ...rest, atMs: this.#clock.now() }, lastRejection: null };
    this.#peers = new Map(this.#peers).set(director, updated);
    return { peer: updated, entries, hasRestarted: peer.lastMessage?.startedAt !== rest.startedAt };
  }

  /** What was sealed with a former key, or forged, does not outweigh what was believed just before. */
  #reject(peer: Peer, reason: string): undefined {
    const { director, lastMessage, lastRejection } = peer;
    if (lastMessage !== null && !isSilent(peer, this.#sinceMs, this.#clock.now())) return;
    if (lastRejection?.reason !== reason) {
      this.#journal.log('warning', 'agent', `what ${director} says is not believed: ${reason}`, { director });
    }
    this.#peers = new Map(this.#peers).set(director, { ...peer, lastRejection: { atMs: this.#clock.now(), reason } });
  }
}

const WRONG_KEY = 'it seals with another key; apply gives all directors the same';

/** Or why there is none. */
function parseMessage(bytes: Uint8Array): PeerSyncMessage | string {
  try {
    const message = decodePeerMessage(bytes);
    return overridesSchema(toOverrideSet(message.entries).overrides, 'entries') ?? message;
  } catch (error) {
    if (error instanceof MalformedError) return error.message;
    throw error;
  }
}
