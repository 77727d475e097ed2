/** Decides how each VRRP instance behaves towards another MASTER (vrrp/protocol/restraints.ts). */

import { hasHandOverTracker } from '../../model/config/vrrp-tracked-objects.ts';
import { CONTACT_TIMEOUT_MS, isInContact, type Peer } from '../peer-sync/peer-state.ts';
import type { Restraint, Restraints } from '../vrrp/protocol/instance-state.ts';
import { GRACE_INTERVALS, QUIET_PRIORITY_DIVISOR } from '../vrrp/protocol/restraints.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { AgentView } from './agent-view.ts';
import type { GroupRating } from './automatic-step-down.ts';
import { type LocalGroup, listLocalGroups } from './local-instances.ts';
import { findObstacle, listObstacles } from './obstacles.ts';
import type { RivalDecision } from './rivals.ts';
import { hasAny, isSick, isWorse, readStanding, servesNothing } from './standing.ts';

export interface RestraintDecision {
  readonly restraints: Restraints;
  /** Since when a BACKUP instance has received advertisements. */
  readonly advertsSinceMs: number | null;
  /** Since when the MASTER of each group has seemed to be cut off from the clients, by the group's ID. */
  readonly suspectedMs: ReadonlyMap<string, number>;
}

interface Situation {
  readonly group: LocalGroup;
  readonly rating: GroupRating | undefined;
  readonly reports: readonly InstanceReport[];
  /** The peers that are in contact and report that they are MASTER. */
  readonly masters: readonly Peer[];
  /** Whether the MASTER has recently ignored this director's advertisements. */
  readonly isIgnored: boolean;
}

/** @param ignored - the instances whose MASTER has recently ignored their advertisements (rivals.ts) */
export function decideRestraints(
  view: AgentView,
  ratings: ReadonlyMap<string, GroupRating>,
  before?: RestraintDecision,
  ignored?: RivalDecision['ignored'],
): RestraintDecision {
  const { nowMs, stored, vrrp } = view;
  const receivesAdverts = vrrp.instances.some(
    ({ state, since, lastAdvert }) => state === 'BACKUP' && lastAdvert != null && lastAdvert.at >= since,
  );
  const advertsSinceMs = receivesAdverts ? (before?.advertsSinceMs ?? nowMs) : null;
  const awaitsResync =
    findObstacle(listObstacles(view), 'resyncing') !== undefined || expectsResync(view, advertsSinceMs);
  const byName = new Map(vrrp.instances.map((report) => [report.name, report]));
  const peers = view.peers.all.filter((peer) => isInContact(peer, nowMs));
  const [restraints, suspectedMs] = [new Map<string, Restraint>(), new Map<string, number>()];
  for (const group of listLocalGroups(stored)) {
    const reports = group.members.flatMap(({ name }) => byName.get(name) ?? []);
    const masters = peers.filter(({ lastMessage }) => hasAny(lastMessage?.masters, group.members[0]?.ids ?? []));
    const isIgnored = group.members.some(({ name }) => ignored?.has(name));
    const situation = { group, rating: ratings.get(group.id), reports, masters, isIgnored };
    if (isMasterCutOff(view, situation)) suspectedMs.set(group.id, before?.suspectedMs.get(group.id) ?? nowMs);
    const restraint = {
      ...choosePriority(view, situation),
      ...choosePreemption(view, situation, awaitsResync, nowMs - (suspectedMs.get(group.id) ?? nowMs)),
    };
    if (Object.keys(restraint).length > 0) for (const { name } of group.members) restraints.set(name, restraint);
  }
  return { restraints: Object.fromEntries(restraints), advertsSinceMs, suspectedMs };
}

/** When contact returns, a MASTER's advertisement can arrive before the peer sync message that starts the resync. */
function expectsResync({ nowMs, peers, resync }: AgentView, advertsSinceMs: number | null): boolean {
  const isRecent = nowMs - (advertsSinceMs ?? nowMs) < CONTACT_TIMEOUT_MS;
  return resync.isUnderWay !== undefined && isRecent && !peers.all.every((peer) => isInContact(peer, nowMs));
}

function choosePriority({ vrrp, peers, nowMs }: AgentView, { group, rating, reports, masters }: Situation): Restraint {
  const name = group.members[0]?.name ?? '';
  const [isUnproven, doubt, obstacles] = [vrrp.unproven.has(name), vrrp.doubts.get(name), rating?.obstacles ?? []];
  const fails =
    findObstacle(obstacles, 'no-quorum', 'table-failed') || (isUnproven && findObstacle(obstacles, 'unconfirmed'));
  const isMaster = reports.some(({ state }) => state === 'MASTER');
  const mayHaveRival = masters.length > 0 || !peers.all.every((peer) => isInContact(peer, nowMs));
  // A BACKUP that knows of no MASTER may be about to take over, and its first advertisement can displace one.
  const isFailing = isMaster
    ? (doubt && fails) || (isSick(obstacles) && mayHaveRival)
    : isUnproven && masters.length === 0 && findObstacle(obstacles, 'no-quorum', 'table-failed', 'tracker-down');
  return {
    ...(isUnproven && { isUnproven }),
    ...(doubt?.isQuiet && { isQuiet: true }),
    ...(isFailing && { isFailing: true }),
  };
}

function choosePreemption(
  view: AgentView,
  situation: Situation,
  awaitsResync: boolean,
  suspectedMs: number,
): Restraint {
  const { group, rating, reports } = situation;
  const mayFail = mayServeWorse(view, situation);
  const isUseless = servesNothing(group.services, rating?.obstacles ?? []);
  if (!mayFail && !isUseless && suspectedMs >= 2 * GRACE_INTERVALS * (reports[0]?.advertIntervalMs ?? 1))
    return { isPreempting: true };
  if (!group.preempts) return {};
  if (view.isOnTrial || situation.isIgnored) return { isNonPreempting: true };
  // The others preempt only after a failure of the MASTER, which cannot wait.
  const isPreferred = group.members.some(({ priority, speakers }) =>
    speakers.some((other) => other.priority < priority),
  );
  const isUnheard = situation.masters.some(({ lastMessage }) => lastMessage?.isRecipientUnheard);
  const waits = mayFail || isSplit(view, situation) || (isPreferred && (awaitsResync || isUseless || isUnheard));
  return waits ? { isNonPreempting: true } : {};
}

/** Whether the VIPs could be worse off here than on the MASTER, or the MASTER has lowered its priority for a failure. */
function mayServeWorse({ nowMs, peers }: AgentView, { group, rating, masters }: Situation): boolean {
  if (group.services.length === 0 && !group.members.some(hasHandOverTracker)) return false;
  if (rating === undefined || findObstacle(rating.obstacles, 'unconfirmed', 'tracker-unknown')) return true;
  if (masters.length === 0) return rating.standing.failing > 0;
  const isInDoubt = masters.length > 1 || !peers.all.every((peer) => isInContact(peer, nowMs));
  return masters.some((peer) => {
    const master = readStanding(peer, group.members[0]?.ids ?? []);
    // This director may be about to see the same failure, so the automatic failover decides.
    return (isInDoubt && master.failing > 0 && !master.isUnproven) || isWorse(rating.standing, master);
  });
}

/** Whether a sync group hears its MASTER on one network but not on that of peer sync. Either director may be cut off. */
function isSplit(view: AgentView, { reports, masters }: Situation): boolean {
  const heard = reports.filter((report) => hearsMaster(view, report)).length;
  return masters.length === 0 && heard > 0 && heard < reports.length;
}

function hearsMaster({ vrrp }: AgentView, { state, lastAdvert, advertIntervalMs }: InstanceReport): boolean {
  return state === 'BACKUP' && (vrrp.reported?.wallMs ?? 0) - (lastAdvert?.at ?? 0) < 2 * advertIntervalMs;
}

/**
 * Whether the MASTER still advertises but has no clients, and cannot hear this director on the clients' network. Only a
 * takeover shows which of the two the clients can reach.
 */
function isMasterCutOff(view: AgentView, situation: Situation): boolean {
  const { group, reports, masters } = situation;
  if (reports.some(({ state }) => state !== 'BACKUP')) return false;
  if (masters.length > 0) return masters.every((peer) => readStanding(peer, group.members[0]?.ids ?? []).isUnproven);
  if (!isSplit(view, situation)) return false;
  const highest = Math.max(...group.members.flatMap(({ speakers }) => speakers.map(({ priority }) => priority)));
  const priorities = reports.flatMap((report) => (hearsMaster(view, report) && report.lastAdvert?.priority) || []);
  return priorities.some((priority) => priority <= highest / QUIET_PRIORITY_DIVISOR);
}
