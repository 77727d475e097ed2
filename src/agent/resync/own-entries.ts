/**
 * Protects this director's own entries from those of a peer that may be older. A MASTER keeps opening and closing
 * connections during a resync. The peer learns of a close only afterwards, so its entry would revive the connection.
 */
import { MAX_REFRESH_PERIOD_MS, SYNC_DELAY_MS } from '../../model/config/connection-sync.ts';
import { getConnectionKey, parseConnectionLine } from '../../model/ipvs-connection.ts';
import type { ListTablePages } from '../kernel/connection-table.ts';
import { hasPacketWithin, type ResolvedEntry } from './entry-resolver.ts';
import { KeySet } from './key-set.ts';

export interface OwnEntriesOptions {
  readonly listPages: ListTablePages;
  readonly signal: AbortSignal;
  readonly now: () => number;
}

export class OwnEntries {
  readonly #options: OwnEntriesOptions;
  readonly #startMs: number;

  constructor(options: OwnEntriesOptions) {
    this.#options = options;
    this.#startMs = options.now();
  }

  /** @throws Error */
  async listKeys(): Promise<KeySet> {
    const { listPages, signal } = this.#options;
    const keys = new KeySet();
    for await (const page of listPages({ withOrigin: false })) {
      signal.throwIfAborted();
      for (const entry of page.map(parseConnectionLine)) if (entry !== undefined) keys.add(getConnectionKey(entry));
    }
    return keys;
  }

  /**
   * Leaves out the connections that this director may have opened since its first listing.
   * @throws Error
   */
  async withoutNewConnections(found: readonly ResolvedEntry[]): Promise<readonly ResolvedEntry[]> {
    const elapsedMs = this.#options.now() - this.#startMs;
    // A large table is too slow to list again. By now, connection sync has sent every connection that has traffic.
    if (elapsedMs > MAX_REFRESH_PERIOD_MS + SYNC_DELAY_MS)
      return found.filter((own) => !hasPacketWithin(own, SYNC_DELAY_MS));
    if (!found.some((own) => hasPacketWithin(own, elapsedMs))) return found;
    const keys = await this.listKeys();
    return found.filter(({ entry }) => keys.add(getConnectionKey(entry)));
  }
}
