/**
 * Decides when a MASTER announces its VIPs again, because a peer may have drawn clients as a second MASTER. The VRRP
 * process learns of that from the peer's last advertisement, which can be lost. Peer sync messages are repeated.
 */
import { CONTACT_TIMEOUT_MS, isInContact, listPeerMasters } from '../peer-sync/peer-state.ts';
import type { AgentView } from './agent-view.ts';
import { findObstacle, listObstacles } from './obstacles.ts';
import { readStanding } from './standing.ts';

/** The claim of the previous MASTER ends within this time after a takeover, which has its own announcements. */
const TAKEOVER_MS = 1_000;
/** A rival that receives nothing never steps down, and its refreshes draw the clients. They are overridden this often. */
const OVERRIDE_MS = 3_000;

export interface ReclaimDecision {
  /** The instances that announce now. */
  readonly instances: readonly string[];
  /** The peers that have been silent long enough to become MASTER unnoticed. */
  readonly silent: ReadonlySet<string>;
  /** The first VIP of each instance for which a peer is MASTER. */
  readonly claimed: ReadonlySet<string>;
  /** The MASTERs whose announcements may have been overridden or lost. They announce when that has ended. */
  readonly disturbed: ReadonlySet<string>;
  readonly atMs: number;
}

export function decideReclaims(view: AgentView, before?: ReclaimDecision): ReclaimDecision {
  const { nowMs, wallMs, peers, vrrp } = view;
  const hasListened = nowMs - (peers.startedMs ?? nowMs) >= CONTACT_TIMEOUT_MS;
  const silent = new Set(peers.all.flatMap((peer) => (hasListened && !isInContact(peer, nowMs) ? peer.director : [])));
  const claimed = listPeerMasters(peers.all, nowMs);
  const hasReturned = peers.all.some((peer) => before?.silent.has(peer.director) && isInContact(peer, nowMs));
  // A claim also ends when its sender falls silent, but that peer may still be MASTER.
  const hasLostContact = [...silent].some((director) => !before?.silent.has(director));
  const hasLostClaim = (vips: readonly string[]) =>
    !vips.some((vip) => claimed.has(vip)) &&
    (hasReturned || (!hasLostContact && vips.some((vip) => before?.claimed.has(vip))));
  const masters = vrrp.instances.filter(({ state }) => state === 'MASTER');
  // A hand-over can fail after a peer has taken over. After a cut, no peer may be left whose return would show it.
  const isCutOff = (name: string) =>
    (vrrp.doubts.get(name)?.hasLostClients || before?.disturbed.has(name)) &&
    findObstacle(listObstacles(view), 'all-checks-fail');
  const disturbed = new Set(masters.flatMap(({ name, handingOver }) => (handingOver || isCutOff(name) ? name : [])));
  const hasRecovered = (name: string) => before?.disturbed.has(name) && !disturbed.has(name);
  const isOverrideDue = Math.floor(nowMs / OVERRIDE_MS) > Math.floor((before?.atMs ?? nowMs) / OVERRIDE_MS);
  const deaf = peers.all.filter(
    (peer) => isOverrideDue && isInContact(peer, nowMs) && peer.lastMessage?.isRecipientUnheard,
  );
  const hasDeafRival = (name: string, vips: readonly string[]) =>
    !vrrp.doubts.get(name)?.hasLostClients && deaf.some((peer) => readStanding(peer, vips).isUnproven);
  const instances = masters
    .filter(
      ({ name, since, vips }) =>
        hasRecovered(name) || hasDeafRival(name, vips) || (wallMs - since >= TAKEOVER_MS && hasLostClaim(vips)),
    )
    .map(({ name }) => name);
  return { instances, silent, claimed, disturbed, atMs: nowMs };
}
