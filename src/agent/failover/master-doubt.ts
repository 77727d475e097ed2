/**
 * Finds the MASTERs that are in doubt: a peer is silent or is MASTER too, so an election may follow. Their priority then
 * depends on their clients and their checks (vrrp/protocol/restraints.ts).
 */
import type { AgentView, Doubt } from '../decisions/agent-view.ts';
import type { LocalGroup } from '../decisions/local-instances.ts';
import { readStanding } from '../decisions/ranks.ts';
import { CONTACT_TIMEOUT_MS, PEER_TIMEOUT_MS, type Peer } from '../peer-sync/peer-state.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { type ClientActivity, trackClients } from './client-activity.ts';
import type { Observation } from './isolation-signs.ts';

/** A repaired port first receives the old messages that have waited for its ARP reply. */
const BACKLOG_MS = 250;

/** What a MASTER has seen since it came into doubt. */
export interface Watch extends ClientActivity {
  readonly sinceMs: number;
  /** When the doubt last had a reason. */
  readonly renewedMs: number;
  /** Since when a peer is heard, or Infinity. */
  readonly contactMs: number;
}

/** A lower priority is safe only if all routers follow the same rule. */
function takesPart(
  peers: readonly Peer[],
  { hasForeignPeers }: LocalGroup,
  reports: readonly InstanceReport[],
): boolean {
  if (!reports.some(({ state }) => state === 'MASTER')) return false;
  const hasOlderPeer = peers.some(({ lastMessage }) => lastMessage !== null && lastMessage.standings === undefined);
  return peers.length > 0 && !hasOlderPeer && !hasForeignPeers;
}

export function watchMaster(
  { peers }: AgentView,
  group: LocalGroup,
  reports: readonly InstanceReport[],
  observation: Observation,
  before: Watch | undefined,
): Watch | undefined {
  const [{ graceMs }, { nowMs, peersInContact }] = [group, observation];
  if (!takesPart(peers.all, group, reports)) return undefined;
  const isStarting = nowMs - (peers.startedMs ?? nowMs) < CONTACT_TIMEOUT_MS;
  // A restart of the agent does not give a MASTER its priority back.
  const resumes = isStarting && reports.some(({ loweredPriority }) => loweredPriority !== undefined);
  const { contactMs, hearsAll } = trackContact(observation, before);
  const isClaimed = isContested(group, observation);
  if (!isClaimed && (hearsAll || (isStarting && !resumes))) return undefined;
  if (before === undefined && !resumes && mayLoseToKeepalived(peers.all, group)) return undefined;
  const sinceMs = before?.sinceMs ?? (resumes ? nowMs - PEER_TIMEOUT_MS - graceMs : nowMs);
  const renewedMs = isClaimed || peersInContact === 'none' ? nowMs : (before?.renewedMs ?? Number.NEGATIVE_INFINITY);
  const activity = trackClients(group, observation, sinceMs, before);
  return activity && { ...activity, sinceMs, renewedMs, contactMs };
}

function trackContact({ peersInContact, nowMs }: Observation, before: Watch | undefined) {
  const contactMs = peersInContact === 'none' ? Infinity : Math.min(nowMs, before?.contactMs ?? 0);
  return { contactMs, hearsAll: peersInContact === 'all' && nowMs - contactMs >= BACKLOG_MS };
}

/** During a migration, a peer that has never been heard runs keepalived. Its preemption would end a proxy's connections. */
function mayLoseToKeepalived(peers: readonly Peer[], { serviceIds }: LocalGroup): boolean {
  return serviceIds.length === 0 && peers.some(({ lastMessage }) => lastMessage === null);
}

function isContested(group: LocalGroup, { heard, peerMasters, listSevered }: Observation): boolean {
  if (group.ids.some((id) => peerMasters.has(id)) || listSevered(group).length > 0) return true;
  // A sync group that can send on only one of its networks keeps its BACKUP from taking over.
  return group.members.length > 1 && heard.some((peer) => peer.lastMessage?.isRecipientUnheard);
}

export function toDoubt(
  { ids, graceMs, preempts }: LocalGroup,
  watch: Watch,
  reports: readonly InstanceReport[],
  { nowMs, heard, contactAt }: Observation,
): Doubt {
  // With preemption, a BACKUP takes the role from a quiet MASTER. A restart of its supervisor must not cause that, and
  // a blocked UDP port must not cause it again and again.
  const isOnlySyncLost = reports.every(({ lastAdvert }) => (lastAdvert?.at ?? 0) > contactAt + CONTACT_TIMEOUT_MS);
  const mayLower = !preempts || (nowMs - watch.sinceMs >= PEER_TIMEOUT_MS - CONTACT_TIMEOUT_MS && !isOnlySyncLost);
  const hasNoClients = nowMs - watch.renewedMs < graceMs && nowMs <= watch.idleUntilMs;
  // A rival that hears nothing keeps advertising, and must not win during a pause in the traffic.
  const hasWon = watch.clientMs !== null && heard.some((peer) => readStanding(peer, ids).isUnproven);
  return { isQuiet: mayLower && hasNoClients && !hasWon, hasLostClients: hasNoClients && watch.clientMs === null };
}
