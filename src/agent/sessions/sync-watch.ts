/**
 * Tests the channel of connection sync, because the kernel does not notice a network that drops its messages. Each agent
 * sends a message with its name and no entries. One that misses a peer adds a question mark, and the others answer at
 * once. The same socket brings the persistence templates of the other directors.
 */
import { hasSyncDaemons } from '../../model/config/connection-sync.ts';
import { memoize } from '../../model/memoize.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { SyncListener, SyncNetwork } from '../kernel/sync-listener.ts';
import { isInContact } from '../peer-sync/peer-state.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';
import {
  decodeEmptyMessage,
  decodeSyncMessage,
  encodeEmptyMessage,
  SYNC_FLAGS,
  type SyncEntry,
} from '../wire/ipvs-sync.ts';
import { Risk } from './risk.ts';

const TEST_INTERVAL_MS = 1_900;
const SILENCE_MS = 10_000;

export interface SyncWatchOptions extends Pick<Runtime, 'clock' | 'journal'> {
  readonly view: AgentView;
  readonly syncNetwork: SyncNetwork;
  readonly onTemplates: (templates: readonly SyncEntry[]) => void;
  /** Called when a peer is heard again, whose entries may have been lost. */
  readonly onRecovery: () => void;
}

type Setup = NonNullable<ReturnType<typeof getSetup>>;

const getSetup = memoize(({ config, self }: StoredConfig) => {
  const endpoint = hasSyncDaemons(config) ? findSyncEndpoint(config, self) : undefined;
  const wantsTemplates = config.services.some(({ persistence }) => persistence !== null);
  return endpoint && { self, endpoint, wantsTemplates, channel: JSON.stringify(endpoint) };
});

export class SyncWatch {
  readonly risk: Risk;
  readonly #options: SyncWatchOptions;
  readonly #heardMs = new Map<string, number>();
  #open: (Setup & { readonly listener: SyncListener }) | undefined;
  /** The last channel, and since when a peer that is heard for the first time has been missed on it. */
  #channel: { readonly name: string; readonly sinceMs: number } | undefined;
  #dueMs = 0;

  constructor(options: SyncWatchOptions) {
    this.#options = options;
    this.risk = new Risk(
      options.journal,
      (cause) =>
        `cannot watch connection sync, so a persistent client can change its realserver in a failover: ${cause}`,
    );
  }

  get isTesting(): boolean {
    return this.#open !== undefined;
  }

  /** The peers that send test messages, but are not heard. */
  get unheard(): string[] {
    const { view, clock } = this.#options;
    const senders = view.peers.all.filter((peer) => isInContact(peer, clock.now()) && peer.lastMessage?.testsSync);
    return this.isTesting ? senders.map(({ director }) => director).filter((name) => this.#isSilent(name)) : [];
  }

  /** Call this about once a second. */
  update(): void {
    const { view, clock } = this.#options;
    const setup = view.stored !== null && view.table.hearsSync ? getSetup(view.stored) : undefined;
    const open = this.#open;
    const isSame = open?.channel === setup?.channel && open?.wantsTemplates === setup?.wantsTemplates;
    if (!isSame || open?.self !== setup?.self || open?.listener.isStale()) this.#reopen(setup);
    if (setup === undefined) this.risk.clear();
    if (clock.now() < this.#dueMs) return;
    this.#dueMs = clock.now() + TEST_INTERVAL_MS;
    this.#send(view.peers.all.some(({ director }) => this.#isSilent(director)));
  }

  stop(): void {
    this.#reopen(undefined);
  }

  #isSilent(director: string): boolean {
    return this.#options.clock.now() - (this.#heardMs.get(director) ?? -Infinity) >= SILENCE_MS;
  }

  #reopen(setup: Setup | undefined): void {
    const { syncNetwork, clock } = this.#options;
    this.#open?.listener.close();
    [this.#open, this.#dueMs] = [undefined, 0];
    if (setup === undefined) return;
    if (setup.channel !== this.#channel?.name) {
      this.#channel = { name: setup.channel, sinceMs: this.#channel === undefined ? clock.now() : -Infinity };
      this.#heardMs.clear();
    }
    try {
      const listener = syncNetwork.listen(setup.endpoint, setup.wantsTemplates, (bytes) => this.#receive(setup, bytes));
      this.#open = { ...setup, listener };
      this.risk.clear();
    } catch (error) {
      this.risk.raise((error as Error).message);
    }
  }

  #receive({ endpoint: { id } }: Setup, message: Uint8Array): void {
    const { view, clock, onTemplates, onRecovery } = this.#options;
    const text = decodeEmptyMessage(id, message);
    if (text === undefined) {
      onTemplates(decodeSyncMessage(id, message, SYNC_FLAGS.template));
      return;
    }
    const sender = text.replace(/\?$/, '');
    if (!view.peers.all.some(({ director }) => director === sender)) return;
    const gapMs = clock.now() - (this.#heardMs.get(sender) ?? this.#channel?.sinceMs ?? 0);
    this.#heardMs.set(sender, clock.now());
    if (text !== sender) this.#send(false);
    if (gapMs >= SILENCE_MS) onRecovery();
  }

  /** A message that cannot be sent is missed by the peers, which report that. */
  #send(isQuestion: boolean): void {
    if (this.#open === undefined || this.#options.view.peers.all.length === 0) return;
    const { endpoint, self } = this.#open;
    const message = encodeEmptyMessage(endpoint.id, isQuestion ? `${self}?` : self);
    this.#options.syncNetwork.send([message], endpoint).catch(() => {});
  }
}
