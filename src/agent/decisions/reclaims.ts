/**
 * Decides when a MASTER announces its VIPs again, because a peer may have drawn clients as a second MASTER. The VRRP
 * process learns of that from the peer's last advertisement, which can be lost. Peer sync messages are repeated.
 */
import { CONTACT_TIMEOUT_MS, isInContact, listPeerMasters } from '../peer-sync/peer-state.ts';
import type { AgentView } from './agent-view.ts';

export interface ReclaimDecision {
  /** The instances that announce now. */
  readonly instances: readonly string[];
  /** The peers that have been silent long enough to become MASTER unnoticed. */
  readonly silent: ReadonlySet<string>;
  /** The first VIP of each instance for which a peer is MASTER. */
  readonly claimed: ReadonlySet<string>;
}

export function decideReclaims({ nowMs, wallMs, peers, vrrp }: AgentView, before?: ReclaimDecision): ReclaimDecision {
  const hasListened = nowMs - (peers.startedMs ?? nowMs) >= CONTACT_TIMEOUT_MS;
  const silent = new Set(peers.all.flatMap((peer) => (hasListened && !isInContact(peer, nowMs) ? peer.director : [])));
  const claimed = listPeerMasters(peers.all, nowMs);
  const hasReturned = peers.all.some((peer) => before?.silent.has(peer.director) && isInContact(peer, nowMs));
  // A claim also ends when its sender falls silent, but that peer may still be MASTER.
  const hasLostContact = [...silent].some((director) => !before?.silent.has(director));
  const hasLostClaim = (vips: readonly string[]) =>
    !vips.some((vip) => claimed.has(vip)) &&
    (hasReturned || (!hasLostContact && vips.some((vip) => before?.claimed.has(vip))));
  // The claim of the previous MASTER ends just after a takeover, which has its own announcements.
  const instances = vrrp.instances
    .filter(
      ({ state, since, vips }) => state === 'MASTER' && wallMs - since >= CONTACT_TIMEOUT_MS && hasLostClaim(vips),
    )
    .map(({ name }) => name);
  return { instances, silent, claimed };
}
