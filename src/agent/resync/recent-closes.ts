/**
 * Keeps a resync from reviving connections. One can close after the peer has listed it, and the kernel's sync message
 * about that can arrive before the listed entry is loaded. The closing entry is then loaded once more. Does no I/O.
 */
import { getConnectionKey } from '../../model/ipvs-connection.ts';
import { OPEN_STATES, SYNC_FLAGS, type SyncEntry } from '../wire/ipvs-sync.ts';

export class RecentCloses {
  /** The previous batch is kept too, because the agent can read a message later than the sync daemon does. */
  #previousBatch: readonly SyncEntry[] = [];
  #closed: [previous: Map<string, SyncEntry>, current: Map<string, SyncEntry>] = [new Map(), new Map()];

  /** Records the entries of a sync message from another director. */
  observe(entries: readonly SyncEntry[]): void {
    for (const entry of entries) {
      if ((entry.flags & SYNC_FLAGS.template) !== 0) continue;
      const key = getConnectionKey(entry);
      this.#closed[0].delete(key);
      if (entry.state === OPEN_STATES.get(entry.protocol)) this.#closed[1].delete(key);
      else this.#closed[1].set(key, entry);
    }
  }

  /**
   * Call this after loading a batch.
   * @returns the closing entries to load again
   */
  finishBatch(loaded: readonly SyncEntry[]): SyncEntry[] {
    const recent = [...this.#previousBatch, ...loaded];
    this.#previousBatch = loaded;
    const [older, newer] = this.#closed;
    this.#closed = [newer, new Map()];
    if (older.size + newer.size === 0) return [];
    const findClose = (key: string): SyncEntry[] | SyncEntry => newer.get(key) ?? older.get(key) ?? [];
    return recent.flatMap((entry) => findClose(getConnectionKey(entry)));
  }
}
