/** The receiver's side of one resync: fetches a peer's connection table and loads it into the kernel. */
import type { Config } from '../../model/config/config.ts';
import { type ConnectionLine, getConnectionKey, parseConnectionLine } from '../../model/ipvs-connection.ts';
import type { ResyncProgress } from '../../model/status/resync.ts';
import type { ListTablePages } from '../kernel/connection-table.ts';
import type { OpenSyncLoader, SyncEndpoint, SyncLoader } from '../kernel/local-sync-daemon.ts';
import {
  decodeSyncMessage,
  encodeEmptyMessage,
  encodeSyncMessages,
  SYNC_FLAGS,
  type SyncEntry,
} from '../wire/ipvs-sync.ts';
import type { Channel } from './channel.ts';
import { EntryResolver, type ResolvedEntry } from './entry-resolver.ts';
import { KeySet } from './key-set.ts';
import { type Batch, batchSchema, offerSchema } from './messages.ts';
import { OwnEntries } from './own-entries.ts';
import { RecentCloses } from './recent-closes.ts';

const MESSAGES_AT_ONCE = 50;

export interface ConnectionTableAccess {
  readonly listPages: ListTablePages;
  readonly openLoader: OpenSyncLoader;
}

export interface CopyOptions extends ConnectionTableAccess {
  readonly channel: Channel;
  readonly config: Config;
  readonly endpoint: SyncEndpoint;
  readonly hasStarted: boolean;
  readonly signal: AbortSignal;
  readonly now: () => number;
  /** Gets the persistence templates of a MASTER. Loading one does not change the realserver of an existing one. */
  readonly templates: { hear(templates: readonly SyncEntry[]): void; settle(): Promise<void> };
  /** First called when both the peer and the sync daemon have been reached. */
  readonly onProgress: (progress: ResyncProgress) => void;
}

/**
 * Resolves when this director has all open connections of the peer. A listing can skip lines, so it is repeated until
 * it agrees with the peer's counters, or shows nothing that the earlier ones have missed.
 * @throws Error
 */
export async function copyTable(options: CopyOptions): Promise<void> {
  const { channel, endpoint, hasStarted, openLoader, onProgress } = options;
  channel.send({ type: 'open', hasStarted });
  const { entries, size, timeouts } = await channel.receive(offerSchema);
  let closes: RecentCloses | undefined;
  const loader = await openLoader(endpoint, (message) => closes?.observe(decodeSyncMessage(endpoint.id, message)));
  try {
    // Tests the firewall even if there is nothing to copy today.
    await loader.load([encodeEmptyMessage(endpoint.id)]);
    onProgress({ passes: 0, listed: 0, size: entries === 'none' ? 0 : size, copied: 0, unknown: 0 });
    // A peer that was cut off often has no entries, and this director's own table may take minutes to list.
    if (entries === 'none' || (entries === 'older' && size === 0)) return;
    const own = entries === 'older' ? new OwnEntries(options) : undefined;
    const known = (await own?.listKeys()) ?? new KeySet();
    closes = new RecentCloses();
    const resolver = new EntryResolver(options.config, timeouts);
    await new TableCopy(options, { loader, known, own, closes, resolver }).run(size);
    await loader.confirm();
    await options.templates.settle();
  } finally {
    loader.close();
  }
}

interface CopyParts {
  readonly loader: SyncLoader;
  /** The entries that are not to be loaded, or not again. */
  readonly known: KeySet;
  /** undefined if the peer's entries are the newer ones. */
  readonly own: OwnEntries | undefined;
  readonly closes: RecentCloses;
  readonly resolver: EntryResolver;
}

class TableCopy {
  readonly #options: CopyOptions;
  readonly #parts: CopyParts;
  readonly #startMs: number;
  #copied = 0;
  #unknown = 0;
  /** Whether this pass has found an entry that the earlier ones should have had. */
  #hasFoundMissed = false;

  constructor(options: CopyOptions, parts: CopyParts) {
    this.#options = options;
    this.#parts = parts;
    this.#startMs = options.now();
  }

  async run(expectedSize: number): Promise<void> {
    const { channel, endpoint, templates, onProgress } = this.#options;
    const { loader, own, closes } = this.#parts;
    for (let [passes, size] = [0, expectedSize]; ;) {
      channel.send({ type: 'next' });
      const batch = await channel.receive(batchSchema);
      const found = parseLines(batch).flatMap((line) => this.#selectNew(line) ?? []);
      const entries = ((await own?.withoutNewConnections(found)) ?? found).map(({ entry }) => entry);
      await loadEntries(loader, endpoint, entries);
      await loadEntries(loader, endpoint, closes.finishBatch(entries));
      if (own === undefined) templates.hear(entries.filter(({ flags }) => flags & SYNC_FLAGS.template));
      this.#copied += entries.length;
      const { listed, end } = batch;
      if (end !== undefined) [passes, size] = [passes + 1, listed];
      onProgress({ passes, listed, size, copied: this.#copied, unknown: this.#unknown });
      if (end === undefined) continue;
      if (end.open === this.#copied || (passes > 1 && !this.#hasFoundMissed)) return;
      this.#hasFoundMissed = false;
    }
  }

  #selectNew(line: ConnectionLine): ResolvedEntry | undefined {
    if (!this.#parts.known.add(getConnectionKey(line))) return undefined;
    const resolved = this.#parts.resolver.resolve(line);
    if (resolved === 'unknown') this.#unknown++;
    if (typeof resolved === 'string') return undefined;
    // An entry with a packet since the start may be new, and connection sync copies it anyway.
    const { idleSeconds } = resolved;
    const isRecent = idleSeconds >= 0 && idleSeconds <= Math.ceil((this.#options.now() - this.#startMs) / 1000);
    if (!isRecent) this.#hasFoundMissed = true;
    return resolved;
  }
}

/** @throws Error */
export async function loadEntries(
  loader: SyncLoader,
  { id }: SyncEndpoint,
  entries: readonly SyncEntry[],
): Promise<void> {
  const messages = encodeSyncMessages(id, entries);
  for (let sent = 0; sent < messages.length; sent += MESSAGES_AT_ONCE)
    await loader.load(messages.slice(sent, sent + MESSAGES_AT_ONCE));
}

/** @throws Error before any line is used, if one is malformed */
function parseLines({ lines }: Batch): ConnectionLine[] {
  return lines.map((line) => {
    const entry = parseConnectionLine(line);
    if (entry === undefined) throw new Error('it sent an invalid entry');
    return entry;
  });
}
