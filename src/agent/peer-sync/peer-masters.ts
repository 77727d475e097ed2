/**
 * Tracks the VIPs for which the peers report being MASTER. Holds that have the `whileServed` field use this
 * information.
 */
import type { Peer } from './peer-state.ts';

/**
 * How long a peer's report that it is MASTER stays valid. The time must cover a restart of the peer's supervisor, which
 * sends nothing at first and then reports no MASTER role until its VRRP process responds. Ten lost messages in a row
 * indicate a real failure.
 */
const CLAIM_LIFETIME_MS = 10_000;

/** `unknown` means that some peer has not been reporting for long enough and could be MASTER. */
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
