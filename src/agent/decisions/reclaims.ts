/**
 * Decides when a MASTER announces its VIPs again, because a peer may have drawn clients as a second MASTER. The VRRP
 * process learns of that from the peer's last advertisement, which can be lost. Peer sync messages are repeated.
 */
import { CONTACT_TIMEOUT_MS, isInContact, listPeerMasters } from '../peer-sync/peer-state.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { type AgentView, listHeardPeers } from './agent-view.ts';
import { findObstacle, listObstacles } from './obstacles.ts';
import { readStanding } from './ranks.ts';

/** The claim of the previous MASTER ends within this time after a takeover, which has its own announcements. */
const TAKEOVER_MS = 1_000;
/** A rival that receives nothing never steps down, and its refreshes draw the clients. They are overridden this often. */
const OVERRIDE_MS = 3_000;
/** A new MASTER that no client has reached announces this often at first. Later, it waits a tenth of its age. */
const REPEAT_MS = 2_000;

export interface ReclaimDecision {
  /** The instances that announce now, and the new MASTERs that repeat their announcement. */
  readonly instances: readonly string[];
  readonly repeating: readonly string[];
  /** The peers that have been silent long enough to become MASTER unnoticed. */
  readonly silent: ReadonlySet<string>;
  /** The first VIP of each instance for which a peer is MASTER. */
  readonly claimed: ReadonlySet<string>;
  /** The MASTERs whose announcements may have been overridden or lost. They announce when that has ended. */
  readonly disturbed: ReadonlySet<string>;
  readonly atMs: number;
}

export function decideReclaims(view: AgentView, before?: ReclaimDecision): ReclaimDecision {
  const { nowMs, peers, vrrp } = view;
  const hasListened = nowMs - (peers.startedMs ?? nowMs) >= CONTACT_TIMEOUT_MS;
  const silent = new Set(peers.all.flatMap((peer) => (hasListened && !isInContact(peer, nowMs) ? peer.director : [])));
  const masters = vrrp.instances.filter(({ state }) => state === 'MASTER');
  const disturbed = new Set(masters.filter((master) => isDisturbed(view, master, before)).map(({ name }) => name));
  const now = { silent, claimed: listPeerMasters(peers.all, nowMs), disturbed, atMs: nowMs };
  if (before === undefined) return { ...now, instances: [], repeating: [] };

  const isOverrideDue = Math.floor(nowMs / OVERRIDE_MS) > Math.floor(before.atMs / OVERRIDE_MS);
  const due = [
    ...masters.filter(({ name }) => before.disturbed.has(name) && !disturbed.has(name)),
    ...selectAfterRival(view, masters, before, now),
    ...masters.filter((master) => isOverrideDue && hasDeafRival(view, master)),
  ];
  const repeating = [...vrrp.unreached].flatMap(([name, ageMs]) =>
    countRepeats(ageMs) > countRepeats(ageMs - (nowMs - before.atMs)) ? name : [],
  );
  return { ...now, instances: [...new Set(due.map(({ name }) => name))], repeating };
}

function countRepeats(ageMs: number): number {
  const steps = Math.max(0, ageMs) / REPEAT_MS;
  return Math.floor(steps <= 10 ? steps : 10 + Math.log(steps / 10) / Math.log(1.1));
}

/** A hand-over can fail after a peer has taken over. After a cut, no peer may be left whose return would show it. */
function isDisturbed(view: AgentView, { name, handingOver }: InstanceReport, before?: ReclaimDecision): boolean {
  if (handingOver) return true;
  const wasCutOff = view.vrrp.doubts.get(name)?.hasLostClients || before?.disturbed.has(name);
  return wasCutOff === true && findObstacle(listObstacles(view), 'all-checks-fail') !== undefined;
}

/** Selects the MASTERs whose VIPs a peer no longer claims, or may have claimed while it was silent. */
function selectAfterRival(
  { nowMs, wallMs, peers }: AgentView,
  masters: readonly InstanceReport[],
  before: ReclaimDecision,
  { silent, claimed }: Pick<ReclaimDecision, 'silent' | 'claimed'>,
): InstanceReport[] {
  const hasReturned = peers.all.some((peer) => before.silent.has(peer.director) && isInContact(peer, nowMs));
  // A claim also ends when its sender falls silent, but that peer may still be MASTER.
  const hasLostContact = [...silent].some((director) => !before.silent.has(director));
  return masters
    .filter(({ since, vips }) => wallMs - since >= TAKEOVER_MS && !vips.some((vip) => claimed.has(vip)))
    .filter(({ vips }) => hasReturned || (!hasLostContact && vips.some((vip) => before.claimed.has(vip))));
}

/** Whether a MASTER must override the announcements of a rival that receives nothing. */
function hasDeafRival(view: AgentView, { name, vips }: InstanceReport): boolean {
  const deaf = listHeardPeers(view).filter((peer) => peer.lastMessage?.isRecipientUnheard);
  return !view.vrrp.doubts.get(name)?.hasLostClients && deaf.some((peer) => readStanding(peer, vips).isUnproven);
}
