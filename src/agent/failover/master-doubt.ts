/**
 * Finds the MASTERs that are in doubt: a peer is silent or is MASTER too, so an election may follow. Their priority then
 * depends on their clients and their checks (vrrp/protocol/restraints.ts).
 */
import type { AgentView, Doubt } from '../decisions/agent-view.ts';
import { readStanding } from '../decisions/standing.ts';
import { CONTACT_TIMEOUT_MS, isInContact, PEER_TIMEOUT_MS, type Peer } from '../peer-sync/peer-state.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { Group, Observation } from './isolation-signs.ts';

/** A MASTER counts as having no clients after this time without a packet. */
const QUIET_MS = 2_000;

/** What a MASTER has seen since it came into doubt. */
export interface Watch {
  readonly sinceMs: number;
  /** When the doubt last had a reason. */
  readonly renewedMs: number;
  readonly packets: number;
  /** When `packets` last changed, or null. */
  readonly clientMs: number | null;
}

/** A lower priority is safe only if all routers follow the same rule. */
function takesPart(peers: readonly Peer[], { hasForeignPeers, serviceIds }: Group): boolean {
  const hasOlderPeer = peers.some(({ lastMessage }) => lastMessage !== null && lastMessage.standings === undefined);
  return peers.length > 0 && !hasOlderPeer && !hasForeignPeers && serviceIds.length > 0;
}

export function watchMaster(
  { peers }: AgentView,
  group: Group,
  reports: readonly InstanceReport[],
  { nowMs, peersInContact, peerMasters, countPackets }: Observation,
  before: Watch | undefined,
): Watch | undefined {
  const { routerIds, graceMs } = group;
  if (!takesPart(peers.all, group) || !reports.some(({ state }) => state === 'MASTER')) return undefined;
  const isStarting = nowMs - (peers.startedMs ?? nowMs) < CONTACT_TIMEOUT_MS;
  // A restart of the agent does not give a MASTER its priority back.
  const resumes = isStarting && reports.some(({ loweredPriority }) => loweredPriority !== undefined);
  const isClaimed = routerIds.some((id) => peerMasters.has(id)) || isGroupUnheard(peers.all, group, nowMs);
  if (!isClaimed && (peersInContact === 'all' || (isStarting && !resumes))) return undefined;
  const packets = countPackets(group);
  const sinceMs = before?.sinceMs ?? (resumes ? nowMs - PEER_TIMEOUT_MS - graceMs : nowMs);
  const renewedMs = isClaimed || peersInContact === 'none' ? nowMs : (before?.renewedMs ?? Number.NEGATIVE_INFINITY);
  return { sinceMs, renewedMs, packets, clientMs: findClientMs(before, packets, nowMs) };
}

/** A sync group that can send on only one of its networks keeps its BACKUP from taking over. */
function isGroupUnheard(peers: readonly Peer[], { names }: Group, nowMs: number): boolean {
  return names.length > 1 && peers.some((peer) => isInContact(peer, nowMs) && peer.lastMessage?.isRecipientUnheard);
}

function findClientMs(before: Watch | undefined, packets: number, nowMs: number): number | null {
  if (before === undefined) return null;
  return packets === before.packets ? before.clientMs : nowMs;
}

export function toDoubt(
  { peers }: AgentView,
  group: Group,
  watch: Watch,
  reports: readonly InstanceReport[],
  observation: Observation,
): Doubt {
  const [{ graceMs, preempts }, { nowMs, contactAt }] = [group, observation];
  // With preemption, a BACKUP takes the role from a quiet MASTER. A restart of its supervisor must not cause that, and
  // a blocked UDP port must not cause it again and again.
  const isOnlySyncLost = reports.every(({ lastAdvert }) => (lastAdvert?.at ?? 0) > contactAt + CONTACT_TIMEOUT_MS);
  const mayLower = !preempts || (nowMs - watch.sinceMs >= PEER_TIMEOUT_MS - CONTACT_TIMEOUT_MS && !isOnlySyncLost);
  const hasNoClients = nowMs - watch.renewedMs < graceMs && nowMs - (watch.clientMs ?? watch.sinceMs) >= QUIET_MS;
  // A rival that hears nothing keeps advertising, and must not win during a pause in the traffic.
  const isIdleRival = (peer: Peer) => isInContact(peer, nowMs) && readStanding(peer, group.routerIds).isUnproven;
  const hasWon = watch.clientMs !== null && peers.all.some(isIdleRival);
  return { isQuiet: mayLower && hasNoClients && !hasWon, hasLostClients: hasNoClients && watch.clientMs === null };
}
