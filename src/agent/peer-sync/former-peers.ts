/**
 * Recognises the directors that still run an older configuration of this cluster from an address that is no longer in
 * it. Typically, such a director was removed from the topology while it was powered off. It gets no advertisements, so
 * it would become a second MASTER. A reply to its messages tells it that its configuration is outdated, which release
 * 0.1.0 understands too. Does no I/O.
 */

import type { Address } from '../../model/address.ts';
import { type Finding, hostFinding } from '../../model/finding.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { PeerSyncMessage } from '../wire/peer-message.ts';
import { PEER_TIMEOUT_MS } from './peer-state.ts';

/** Limits the replies to one sender. A director sends a message every second, and more when its state changes. */
const MIN_REPLY_INTERVAL_MS = 200;

interface FormerPeer {
  readonly address: Address;
  readonly generation: number;
  /** When the last reply was due, in monotonic ms. */
  readonly atMs: number;
  /** False if the configuration still has the director, with another address. */
  readonly isRemoved: boolean;
}

export class FormerPeers {
  readonly #byDirector = new Map<string, FormerPeer>();

  /**
   * Records a message with a valid signature that did not come from a peer's address.
   * @returns the sender if it must get a reply
   */
  receive(message: PeerSyncMessage, address: Address, stored: StoredConfig, nowMs: number): FormerPeer | undefined {
    const { cluster, director, generation } = message;
    // A director that is joining the cluster has a newer configuration.
    if (cluster !== stored.config.cluster || generation >= stored.generation) return undefined;
    const before = this.#byDirector.get(director);
    if (before !== undefined && nowMs - before.atMs < MIN_REPLY_INTERVAL_MS) return undefined;
    const isRemoved = !stored.config.directors.some(({ name }) => name === director);
    const sender = { address, generation, atMs: nowMs, isRemoved };
    this.#byDirector.set(director, sender);
    return sender;
  }

  /** Forgets all senders. Call this for a new configuration, which may list them again. */
  clear(): void {
    this.#byDirector.clear();
  }

  alarms(nowMs: number): Finding[] {
    return [...this.#byDirector]
      .filter(([, { isRemoved, atMs }]) => isRemoved && nowMs - atMs < PEER_TIMEOUT_MS)
      .map(([director, { address, generation }]) =>
        hostFinding(
          'agent.peer_sync',
          `${director} (${address}) was removed from the topology but still runs configuration generation ${generation}`,
          `run \`systemctl disable --now lvs-agent\` on it`,
        ),
      );
  }
}
