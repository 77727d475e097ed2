/** Keeps the lists of overrides and blocks equal on all directors. A peer gets a list while its hash of it differs. */

import type { BlockManager } from '../blocks/block-manager.ts';
import { serializeBlock } from '../blocks/block-set.ts';
import type { Clock } from '../kernel/clock.ts';
import type { OverrideStore } from '../overrides/override-store.ts';
import { type OverrideSet, serializeOverrideSet } from '../overrides/weight-override-set.ts';
import { toListDigest } from '../runtime/signatures.ts';
import type { BlockRecord } from '../wire/block.ts';
import { encodeEntry, type PeerOverrideEntry, type PeerSyncMessage } from '../wire/peer-message.ts';
import { batchEntries, toEntries, toOverrideSet } from './override-encoding.ts';
import type { AcceptedMessage } from './peer-receiver.ts';
import { hasDifferentBlocks, type Peer } from './peer-state.ts';
import { PendingBatches } from './pending-batches.ts';

/** The most datagrams for one peer in one broadcast. The next broadcast sends the rest. */
const MAX_BATCHES = 64;

export type ListBatch = Pick<PeerSyncMessage, 'entries' | 'blocks'>;

export interface ListSyncOptions {
  readonly clock: Clock;
  readonly overrides: Pick<OverrideStore, 'overrideSet' | 'getOverrideSetFor' | 'knownConfigs'>;
  readonly blocks: Pick<BlockManager, 'records' | 'digest' | 'mergeFromPeer'>;
  /** @param configHash - the configuration whose realserver and service names `remote` uses */
  readonly mergeOverrides: (remote: OverrideSet, from: string, configHash: string) => void;
}

export class ListSync {
  readonly #options: ListSyncOptions;
  readonly #pendingEntries: PendingBatches<PeerOverrideEntry>;
  readonly #pendingBlocks: PendingBatches<BlockRecord>;
  readonly #nextBatch = new Map<string, number>();
  readonly #digests = new Map<string, string>();
  #digested: { readonly overrideSet: OverrideSet; readonly second: number } | null = null;

  constructor(options: ListSyncOptions) {
    this.#options = options;
    this.#pendingEntries = new PendingBatches(options.clock);
    this.#pendingBlocks = new PendingBatches(options.clock);
  }

  /**
   * Returns the hash of the overrides, with the names that they have in a configuration. It is recomputed when the
   * overrides change, and also once a second because overrides can expire.
   */
  getDigest(configHash: string): string {
    const { clock, overrides } = this.#options;
    const [{ overrideSet }, wallMs] = [overrides, clock.wall()];
    const second = Math.floor(wallMs / 1000);
    if (this.#digested?.overrideSet !== overrideSet || this.#digested.second !== second) this.#digests.clear();
    this.#digested = { overrideSet, second };
    const digest =
      this.#digests.get(configHash) ??
      toListDigest(serializeOverrideSet(overrides.getOverrideSetFor(configHash), wallMs));
    this.#digests.set(configHash, digest);
    return digest;
  }

  differsFrom(peer: Peer): boolean {
    return this.#hasDifferentOverrides(peer) || hasDifferentBlocks(peer, this.#options.blocks.digest);
  }

  /** The newest blocks come first, so that a change arrives with the first datagram however long the list is. */
  takeBatches(peer: Peer, namesOf: string): ListBatch[] {
    const { overrides, blocks } = this.#options;
    const entries = this.#hasDifferentOverrides(peer) ? toEntries(overrides.getOverrideSetFor(namesOf)) : [];
    const texts = hasDifferentBlocks(peer, blocks.digest) ? blocks.records.map(serializeBlock) : [];
    const batches = [
      ...batchEntries(entries, (entry) => encodeEntry(entry).length).map((batch) => ({ entries: batch })),
      ...batchEntries(texts, (text) => Buffer.byteLength(text) + 2).map((batch) => ({ entries: [], blocks: batch })),
    ];
    const next = this.#nextBatch.get(peer.director) ?? 0;
    const first = next < batches.length ? next : 0;
    const chosen = batches.slice(first, first + MAX_BATCHES);
    this.#nextBatch.set(peer.director, first + chosen.length);
    return chosen;
  }

  receive({ peer: { director, lastMessage }, entries, blocks }: AcceptedMessage): void {
    const namesOf = lastMessage?.namesOf ?? lastMessage?.hash ?? '';
    this.#pendingEntries.add(`${director} ${namesOf}`, entries, (all) =>
      this.#options.mergeOverrides(toOverrideSet(all), director, namesOf),
    );
    this.#pendingBlocks.add(director, blocks, (all) => this.#options.blocks.mergeFromPeer(all, director));
  }

  stop(): void {
    this.#pendingEntries.clear();
    this.#pendingBlocks.clear();
  }

  #hasDifferentOverrides({ lastMessage }: Peer): boolean {
    return lastMessage !== null && lastMessage.digest !== this.getDigest(lastMessage.namesOf ?? lastMessage.hash);
  }
}
