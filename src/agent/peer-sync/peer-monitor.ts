/** Detects an outdated local configuration and peers that have stopped sending messages. Logs each change once. */
import type { Journal } from '../runtime/journal.ts';
import { findNewerPeer, isSilent, type Peer } from './peer-state.ts';

export interface SyncTimes {
  /** The current monotonic time in ms. */
  readonly nowMs: number;
  readonly wallMs: number;
  /** When this director started listening for peers. */
  readonly sinceMs: number;
}

export class PeerMonitor {
  readonly #journal: Journal;
  /**
   * The highest configuration generation that an operator has chosen to ignore. A peer's newer configuration up to this
   * generation does not keep this director from becoming MASTER.
   */
  #ignoredGeneration = 0;
  #outdatedConfig: { readonly reason: string; readonly since: number } | null = null;
  #silent: ReadonlySet<string> = new Set();

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  /** Why and since when an outdated configuration keeps this director from becoming MASTER, or null if it does not. */
  get outdatedConfig(): { readonly reason: string; readonly since: number } | null {
    return this.#outdatedConfig;
  }

  /**
   * Allows this director to become MASTER although its configuration is outdated. The newer generations that are
   * currently known are ignored from now on.
   * @returns true if the outdated configuration was keeping this director from becoming MASTER
   */
  releaseOutdatedHold(generation: number, peers: readonly Peer[], times: SyncTimes): boolean {
    if (this.#outdatedConfig === null) return false;
    this.#ignoredGeneration = findNewerPeer(generation, peers)?.generation ?? 0;
    this.evaluate(generation, peers, times);
    return true;
  }

  evaluate(generation: number, peers: readonly Peer[], times: SyncTimes): void {
    this.#checkGeneration(generation, peers, times.wallMs);
    this.#checkSilence(peers, times);
  }

  #checkGeneration(generation: number, peers: readonly Peer[], wallMs: number): void {
    const newest = findNewerPeer(Math.max(generation, this.#ignoredGeneration), peers);
    if (newest === null) {
      if (this.#outdatedConfig !== null) {
        this.#journal.log(
          'notice',
          'config.outdated_hold_released',
          'this director may become MASTER again: it is no longer waiting for a newer configuration',
          { generation },
        );
      }
      this.#outdatedConfig = null;
      return;
    }
    const { director, generation: peerGeneration } = newest;
    const reason = `configuration generation ${peerGeneration} (${director} already runs that generation, but this director runs generation ${generation})`;
    if (this.#outdatedConfig === null) {
      this.#journal.log(
        'warning',
        'config.outdated',
        `the configuration is outdated, so this director avoids becoming MASTER. Run \`lvsctl apply\` to install ${reason}`,
        { director },
      );
    }
    this.#outdatedConfig = { reason, since: this.#outdatedConfig?.since ?? wallMs };
  }

  #checkSilence(peers: readonly Peer[], { nowMs, sinceMs }: SyncTimes): void {
    const silent = new Set(peers.filter((peer) => isSilent(peer, sinceMs, nowMs)).map(({ director }) => director));
    for (const { director } of peers) {
      if (silent.has(director) === this.#silent.has(director)) continue;
      if (silent.has(director))
        this.#journal.log('warning', 'agent.peer_lost', `no peer sync messages are arriving from ${director}`, {
          director,
        });
      else
        this.#journal.log('notice', 'agent.peer_recovered', `peer sync messages from ${director} are arriving again`, {
          director,
        });
    }
    this.#silent = silent;
  }
}
