/**
 * Tracks the VIPs for which the peers report being MASTER. This information is used by holds (rules that keep this
 * director from becoming MASTER) that have the `whileServed` field.
 */
import type { Peer } from './peer-state.ts';

/**
 * How long a peer's report that it is MASTER stays valid. The time must cover a restart of the peer's supervisor. A
 * restarting supervisor sends nothing at first, and then reports no MASTER role until its VRRP process responds. The
 * time equals ten messages, and losing that many in a row indicates a real failure.
 */
const CLAIM_LIFETIME_MS = 10_000;

/**
 * Whether a peer is MASTER for a set of VIPs. `unknown` means that some peer has not been sending reports for long
 * enough to rule out that it is MASTER.
 */
export type PeerMasterStatus = 'served' | 'not served' | 'unknown';

export class PeerMasters {
  /** When a peer last reported being MASTER for each VIP, in monotonic ms. */
  readonly #claimedMs = new Map<string, number>();
  /** When the first message from each peer arrived. */
  readonly #firstSeenMs = new Map<string, number>();

  update({ director, lastMessage }: Peer): void {
    if (lastMessage === null) return;
    if (!this.#firstSeenMs.has(director)) this.#firstSeenMs.set(director, lastMessage.atMs);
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
      return firstMs !== undefined && nowMs - firstMs >= CLAIM_LIFETIME_MS;
    });
    return peers.length > 0 && haveAllReported ? 'not served' : 'unknown';
  }
}
