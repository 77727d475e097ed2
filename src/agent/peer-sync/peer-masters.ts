/**
 * Tracks the VIPs for which other directors report being MASTER. This is needed for rules that keep this director from
 * becoming MASTER only while another director serves the VIPs (holds with `whileServed`).
 */
import type { StoredConfig } from '../config/config-schema.ts';
import type { Peer } from './peer-state.ts';

/**
 * How long a peer's report that it is MASTER stays valid. Peers report every second, so ten missing reports indicate a
 * real failure. The time also covers a restart of the peer's supervisor, which cannot report its MASTER roles until it
 * has reconnected to its VRRP process.
 */
const CLAIM_LIFETIME_MS = 10_000;

/**
 * Whether another director is MASTER for a set of VIPs. `unknown` means that none has said so, but some director's
 * status messages began too recently (or never) to be sure.
 */
export type PeerMasterStatus = 'served' | 'not served' | 'unknown';

export class PeerMasters {
  /** When a peer last reported being MASTER for each VIP, in monotonic ms. */
  readonly #claimedMs = new Map<string, number>();
  /** When the first message from each peer arrived. */
  readonly #firstSeenMs = new Map<string, number>();

  update({ director, lastMessage }: Peer): void {
    if (lastMessage === null) return;
    this.#firstSeenMs.getOrInsert(director, lastMessage.atMs);
    for (const address of lastMessage.masters) this.#claimedMs.set(address, lastMessage.atMs);
  }

  /**
   * Returns whether a peer is MASTER for a virtual router.
   * @param vips - all VIPs of the virtual router, because a peer reports only the first VIP in its own configuration
   */
  getStatus(vips: readonly string[], peers: readonly Peer[], nowMs: number): PeerMasterStatus {
    const claims = vips.flatMap((address) => this.#claimedMs.get(address) ?? []);
    if (claims.some((ms) => nowMs - ms < CLAIM_LIFETIME_MS)) return 'served';
    const haveAllReported = peers.every(({ director }) => {
      const firstMs = this.#firstSeenMs.get(director);
      // Once the MASTER is known, a director that has never been heard cannot be the one.
      return firstMs === undefined ? claims.length > 0 : nowMs - firstMs >= CLAIM_LIFETIME_MS;
    });
    return peers.length > 0 && haveAllReported ? 'not served' : 'unknown';
  }
}

/** What the decisions know about the peers. Times are monotonic, except `since`. */
export interface PeersView {
  /** The last configuration that was activated without errors. */
  readonly activated: StoredConfig | null;
  /** The generation that the peers are told. During a trial, it is that of the confirmed configuration. */
  readonly toldGeneration: number;
  /** Empty without a peer sync key, because no peer could be heard. */
  readonly all: readonly Peer[];
  /** The peers whose overrides or blocks differ from those of this director. */
  readonly withOtherLists: readonly Peer[];
  /** null while peer sync does not run. */
  readonly startedMs: number | null;
  /** Set while a peer has a newer configuration, unless an operator has released that hold. */
  readonly outdated: { readonly reason: string; readonly since: number } | null;
  readonly getMasterStatus: (vips: readonly string[]) => PeerMasterStatus;
}
