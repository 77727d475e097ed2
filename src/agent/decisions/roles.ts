/**
 * Decides for each sync group, or instance that has none, whether this director claims the MASTER role, stays, yields or
 * abstains. Only one of two directors can rank lower, so they never step down together.
 */

import type { Address } from '../../model/address.ts';
import type { Rank } from '../../model/rank.ts';
import { lacksTrackedRole } from '../../model/status/vrrp-tracker-status.ts';
import { CONTACT_TIMEOUT_MS, hasAny, type Peer } from '../peer-sync/peer-state.ts';
import type { Restraint } from '../vrrp/protocol/instance-state.ts';
import type { Standing } from '../wire/standings.ts';
import { type AgentView, hasSilentPeer, listHeardPeers } from './agent-view.ts';
import { type LocalGroup, listLocalGroups } from './local-instances.ts';
import { findObstacle, listObstacles, listTrackerObstacles } from './obstacles.ts';
import { decideAsBackup, isMasterCutOff, type Situation } from './preemption.ts';
import {
  findShortfall,
  isSick,
  isUnwell,
  rankObstacles,
  readStanding,
  type Shortfall,
  toStanding,
  type Verdict,
} from './ranks.ts';
import { isResting, type Rest, updateRest } from './rest.ts';

export interface Role extends Verdict {
  readonly group: LocalGroup;
  readonly rank: Rank;
  readonly standing: Standing;
  /** Whether no peer should rely on this director. */
  readonly isDegraded: boolean;
  readonly restraint: Restraint;
  readonly shortfall: Shortfall | undefined;
  /** Set while the only peers that rank higher rest. */
  readonly stranded: Shortfall | undefined;
  /** The first member. Its hold or hand-over applies to the whole sync group. */
  readonly instance: string;
  readonly rest: Rest;
  /** Since when the MASTER has seemed to be cut off. */
  readonly suspectedMs: number | undefined;
}

export interface RoleDecision {
  /** By the ID of the group, which does not change when it is renamed. */
  readonly roles: ReadonlyMap<string, Role>;
  /** Since when a BACKUP instance has received advertisements. */
  readonly advertsSinceMs: number | null;
}

export interface RoleFacts {
  /** Whether an operator keeps an instance from becoming MASTER. */
  readonly isHeld: (instance: string) => boolean;
  readonly isIgnored: (instance: string) => boolean;
  /** Whether a program on this director has open connections on these VIPs. */
  readonly hasConnections: (vips: readonly Address[]) => boolean;
}

export function decideRoles(view: AgentView, facts: RoleFacts, before?: RoleDecision): RoleDecision {
  const { nowMs, vrrp, resync } = view;
  const receivesAdverts = vrrp.instances.some(
    ({ state, since, lastAdvert }) => state === 'BACKUP' && lastAdvert != null && lastAdvert.at >= since,
  );
  const advertsSinceMs = receivesAdverts ? (before?.advertsSinceMs ?? nowMs) : null;
  // When contact returns, a MASTER's advertisement can arrive before the peer sync message that starts the resync.
  const expectsResync = nowMs - (advertsSinceMs ?? nowMs) < CONTACT_TIMEOUT_MS && hasSilentPeer(view);
  const awaitsResync = resync.isUnderWay !== undefined && (resync.isUnderWay || expectsResync);
  const byName = new Map(vrrp.instances.map((report) => [report.name, report]));
  const inContact = listHeardPeers(view);
  const roles = listLocalGroups(view.stored).map((group): [string, Role] => {
    const { id, ids: vips, members, services } = group;
    const reports = members.flatMap(({ name }) => byName.get(name) ?? []);
    const obstacles = [
      ...(services.length === 0 ? [] : listObstacles(view, services)),
      ...reports.flatMap(({ trackers = [] }) => listTrackerObstacles(view, trackers)),
    ];
    const masters = inContact.filter(({ lastMessage }) => hasAny(lastMessage?.masters, members[0]?.ids ?? []));
    const [rank, isIgnored] = [rankObstacles(obstacles), members.some(({ name }) => facts.isIgnored(name))];
    const situation = { group, vips, services, obstacles, rank, reports, masters, isIgnored, awaitsResync };
    const peers = inContact.filter(({ director }) =>
      members.every(({ speakers }) => speakers.some((speaker) => speaker.director === director)),
    );
    return [id, decideRole(view, facts, situation, peers, before?.roles.get(id))];
  });
  return { roles: new Map(roles), advertsSinceMs };
}

function decideRole(view: AgentView, facts: RoleFacts, situation: Situation, peers: Peer[], before?: Role): Role {
  const [{ nowMs }, { group, obstacles, rank }, states] = [view, situation, listStates(view, situation)];
  const isMaster = states.includes('MASTER');
  const { shortfall, stranded } = compareWithPeers(view, facts, situation, peers, before);
  const isLeaving = isMaster && shortfall?.isCertain === true;
  const rest = updateRest(before?.rest, nowMs, {
    isLeaving,
    isFailing: isMaster && rank.failing + rank.fallbacks > 0,
    hasLeft: states.includes('BACKUP') && !isMaster,
    isPeerLeaving: !isMaster && situation.masters.some((peer) => readStanding(peer, group.ids).isLeaving),
    // Limit these takeovers, because on an idle network each new MASTER seems cut off too, and would be replaced in turn.
    hasGuessed: isMaster && before?.restraint.isPreempting === true && group.services.length === 0 && states.length > 1,
  });
  const rests = !isMaster && isResting(rest, nowMs);
  const suspectedMs =
    !(rests && rest.isGuess) && isMasterCutOff(view, situation) ? (before?.suspectedMs ?? nowMs) : undefined;
  const { restraint, ...verdict } = decideAsBackup(view, situation, {
    shortfall,
    rests,
    suspectedMs: nowMs - (suspectedMs ?? nowMs),
  });
  return {
    ...(isMaster ? decideAsMaster(peers, shortfall, stranded) : verdict),
    group,
    rank: { ...rank, isBarred: states.includes('FAULT') || situation.reports.some(lacksTrackedRole) },
    standing: { ...tellPeers(view, facts, situation, rests), isLeaving },
    isDegraded: rests || isUnwell(obstacles),
    restraint: { ...choosePriority(view, situation), ...restraint },
    shortfall,
    stranded,
    instance: group.members[0]?.name ?? '',
    rest,
    suspectedMs,
  };
}

function listStates({ vrrp }: AgentView, { group, reports }: Situation) {
  return group.members.map(({ name }) => vrrp.isAlive && reports.find((own) => own.name === name)?.state);
}

function tellPeers(view: AgentView, { isHeld }: RoleFacts, situation: Situation, rests: boolean): Standing {
  const [own, states, { doubts, unproven }] = [toStanding(situation), listStates(view, situation), view.vrrp];
  const names = situation.group.members.map(({ name }) => name);
  if (states.includes('MASTER'))
    return { ...own, isUnproven: names.some((name) => doubts.get(name)?.isQuiet || unproven.has(name)) };
  const isFree =
    !own.isUnready &&
    !situation.reports.some(lacksTrackedRole) &&
    states.every((state) => state === 'BACKUP') &&
    !names.some(isHeld);
  return { ...own, isUnready: !isFree || rests, isResting: isFree && rests };
}

/** A rest protects the connections of an overloaded program, and must not keep the VIPs on a dead one. */
function compareWithPeers(view: AgentView, facts: RoleFacts, situation: Situation, peers: Peer[], before?: Role) {
  const earlier = before?.shortfall ?? before?.stranded;
  const shortfall = findShortfall(view, situation, peers, earlier);
  const stranded = shortfall ? undefined : findShortfall(view, situation, peers, earlier, true);
  const isDead = stranded && isSick(situation.obstacles) && !facts.hasConnections(situation.group.addresses);
  return isDead ? { shortfall: stranded, stranded: undefined } : { shortfall, stranded };
}

function decideAsMaster(peers: Peer[], shortfall: Shortfall | undefined, stranded: Shortfall | undefined): Verdict {
  const stay = (reason: string): Verdict => ({ action: 'stay', reason: `serves, ${reason}` });
  if (shortfall?.isCertain) return { action: 'yield', reason: `hands over, because ${shortfall.cause}` };
  if (shortfall) return stay(`although ${shortfall.cause}; it hands over if that lasts`);
  if (stranded)
    return stay(
      `although ${stranded.cause}; that director rests after a failover, so only lvsctl failover moves the VIPs now`,
    );
  if (peers.length === 0) return stay('because it has won the VRRP election; no other agent is heard to compare with');
  return stay('because no other director ranks higher; it hands over when one does');
}

/** Puts the rank into the priority, which decides an election without peer sync (vrrp/protocol/restraints.ts). */
function choosePriority(view: AgentView, { group, obstacles, reports, masters }: Situation): Restraint {
  const name = group.members[0]?.name ?? '';
  const [isUnproven, doubt] = [view.vrrp.unproven.has(name), view.vrrp.doubts.get(name)];
  const fails = findObstacle(obstacles, 'no-quorum', 'table-failed');
  // A BACKUP that knows of no MASTER may be about to take over, and its first advertisement can displace one.
  const isFailing = reports.some(({ state }) => state === 'MASTER')
    ? (doubt && (fails || (isUnproven && findObstacle(obstacles, 'unconfirmed')))) ||
      (isSick(obstacles) && (masters.length > 0 || hasSilentPeer(view)))
    : isUnproven && masters.length === 0 && (fails || isSick(obstacles));
  return {
    ...(isUnproven && { isUnproven }),
    ...(doubt?.isQuiet && { isQuiet: true }),
    ...(isFailing && { isFailing: true }),
  };
}
