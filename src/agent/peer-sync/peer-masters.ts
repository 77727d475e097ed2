/** Whether another director is MASTER, by its own word: what a hold goes by that lasts as long as somebody else serves. */
import type { Peer } from './peer-state.ts';

/**
 * What was said counts for so long: a supervisor that starts anew says nothing for a moment, and that it is MASTER of nothing
 * until its VRRP process has answered; ten messages lost in a row are no accident.
 */
const CLAIM_LIFETIME_MS = 10_000;

/** `unknown`: there is one that was never heard and could be it. */
export type PeerMasterStatus = 'served' | 'not served' | 'unknown';

export class PeerMasters {
  /** By address: when a director last said that it is MASTER of it, CLOCK_MONOTONIC ms. */
  readonly #claimedMs = new Map<string, number>();
  /** By director: when it was heard first. */
  readonly #firstSeenMs = new Map<string, number>();

  update({ director, lastMessage }: Peer): void {
    if (lastMessage === null) return;
    if (!this.#firstSeenMs.has(director)) this.#firstSeenMs.set(director, lastMessage.atMs);
    for (const address of lastMessage.masters) this.#claimedMs.set(address, lastMessage.atMs);
  }

  /** @param vips of a virtual router: a director says the first of those that it has there itself */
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
