/**
 * Rates each VRRP instance for the peers, and leaves the MASTER role to a peer that can serve it better (standing.ts).
 * Two directors never step down together, because only one of them can be the worse. If no peer takes over, this
 * director stays MASTER. step-down-damping.ts keeps the role from moving back and forth.
 */

import { isInContact } from '../peer-sync/peer-state.ts';
import type { Journal } from '../runtime/journal.ts';
import type { InstanceReport, ToVrrp, TrackerReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { Standing } from '../wire/standings.ts';
import type { AgentView } from './agent-view.ts';
import type { Deferral } from './holds.ts';
import { type LocalGroup, listLocalGroups } from './local-instances.ts';
import { findObstacle, getInstanceGroup, listObstacles, listTrackerObstacles, type Obstacle } from './obstacles.ts';
import { FALLBACKS, findShortfall, isSick, rateObstacles, type Shortfall } from './standing.ts';
import { isResting, type StepDown, startRest } from './step-down-damping.ts';

/** What this rule knows about a sync group, or an instance that has none. */
export interface GroupRating {
  readonly standing: Standing;
  readonly obstacles: readonly Obstacle[];
  readonly shortfall: Shortfall | undefined;
  readonly stepDown: StepDown | undefined;
}

export interface StepDownDecision {
  /** By the ID of the group, which does not change when it is renamed. */
  readonly ratings: Map<string, GroupRating>;
  /** The ID of each instance that no older release may hand over to this director. */
  readonly degradedVips: string[];
  readonly deferrals: Deferral[];
  readonly messages: ToVrrp[];
  readonly events: Parameters<Journal['log']>[];
}

/** @param isHeld - whether an operator keeps an instance from becoming MASTER */
export function decideStepDown(
  view: AgentView,
  isHeld: (instance: string) => boolean,
  before?: StepDownDecision,
): StepDownDecision {
  const next: StepDownDecision = { ratings: new Map(), degradedVips: [], deferrals: [], messages: [], events: [] };
  const reports = new Map(view.vrrp.instances.map((report) => [report.name, report]));
  const deferred = new Map(before?.deferrals.map((deferral) => [deferral.instance, deferral]));
  for (const group of listLocalGroups(view.stored)) {
    const states = group.members.map(({ name }) => (view.vrrp.isAlive ? reports.get(name)?.state : undefined));
    const trackers = group.members.flatMap(({ name }) => reports.get(name)?.trackers ?? []);
    const rating = rateGroup(view, group, { states, trackers }, isHeld, before?.ratings.get(group.id));
    const { obstacles, shortfall, standing } = rating;
    const rests = !states.includes('MASTER') && isResting(rating.stepDown, view.nowMs);
    if (rests || findObstacle(obstacles, 'table-errors', 'degraded', 'tracker-down'))
      next.degradedVips.push(...group.members.map(({ id }) => id));
    const instance = findAffectedMember(view, group, shortfall);
    if (shortfall !== undefined) next.deferrals.push(defer(view, instance, shortfall, deferred.get(instance)));
    const isDue = standing.isLeaving && !isResting(rating.stepDown, view.nowMs, isSick(obstacles));
    if (isDue && shortfall !== undefined) stepDown(view, instance, shortfall, next);
    next.ratings.set(group.id, isDue ? { ...rating, stepDown: startRest(rating.stepDown, view.nowMs) } : rating);
  }
  return { ...next, events: [...listDeferralEvents(before?.deferrals ?? [], next.deferrals), ...next.events] };
}

interface GroupReport {
  /** A state is undefined if the VRRP process does not report it. */
  readonly states: readonly (InstanceReport['state'] | undefined)[];
  readonly trackers: readonly TrackerReport[];
}

function rateGroup(
  view: AgentView,
  { id, members, services }: LocalGroup,
  { states, trackers }: GroupReport,
  isHeld: (instance: string) => boolean,
  before: GroupRating | undefined,
): GroupRating {
  const obstacles = [
    ...(services.length === 0 ? [] : listObstacles(view, { services })),
    ...listTrackerObstacles(view, trackers),
  ];
  const isMaster = states.includes('MASTER');
  const hasLeft = states.includes('BACKUP') && !isMaster;
  const stepDown = before?.stepDown && { ...before.stepDown, hasMoved: before.stepDown.hasMoved || hasLeft };
  const peers = view.peers.all.filter(
    (peer) =>
      findObstacle(obstacles, 'table-failed', 'no-quorum', 'tracker-down', ...FALLBACKS) &&
      isInContact(peer, view.nowMs) &&
      members.every(({ speakers }) => speakers.some(({ director }) => director === peer.director)),
  );
  const vips = peers.length === 0 ? [] : members.flatMap(({ ids }) => ids);
  const shortfall = findShortfall(view, vips, obstacles, peers, before?.shortfall);
  const standing = rateObstacles(id, obstacles);
  const isFree = states.every((state) => state === 'BACKUP') && !members.some(({ name }) => isHeld(name));
  const rests = isFree && !standing.isUnready && isResting(stepDown, view.nowMs);
  const isUnready = standing.isUnready || rests || !(isMaster || isFree);
  const mustStay = isResting(stepDown, view.nowMs, isSick(obstacles)) && stepDown?.hasMoved;
  const isLeaving = isMaster && shortfall?.isCertain === true && !mustStay;
  return { standing: { ...standing, isUnready, isResting: rests, isLeaving }, obstacles, shortfall, stepDown };
}

/** A hold or a hand-over of one member applies to its whole sync group. */
function findAffectedMember(view: AgentView, { members }: LocalGroup, shortfall: Shortfall | undefined): string {
  const [service] = shortfall?.services ?? [];
  const affected = members.find(({ name }) => service && getInstanceGroup(view, name).services.includes(service));
  return (affected ?? members[0])?.name ?? '';
}

function defer({ wallMs }: AgentView, instance: string, shortfall: Shortfall, before: Deferral | undefined): Deferral {
  const [{ peer, isCertain }, { reason, description }] = [shortfall, describeShortfall(shortfall)];
  return { instance, reason, description: `${peer}: ${description}`, since: before?.since ?? wallMs, isCertain };
}

/** Returns the texts of a {@link Deferral}, and the cause of a failover. */
function describeShortfall({ peer, services, trackers }: Shortfall, self = '') {
  const [names, down] = [services.join(' and '), trackers.join(' and ')];
  if (down !== '')
    return {
      reason: `${down} to be healthy here as it is on ${peer}`,
      description: `${down} failed here`,
      cause: `${down} failed on ${self}, and ${peer} is healthy`,
    };
  if (names === '')
    return {
      reason: `the IPVS table to be programmed here as it is on ${peer}`,
      description: 'the IPVS table cannot be programmed here',
      cause: `the IPVS table could not be programmed on ${self}`,
    };
  return {
    reason: `the checks of service ${names} to pass here as they do on ${peer}`,
    description: `most checks of service ${names} fail here but pass on ${peer}`,
    cause: `checks failed on ${self} and passed on ${peer}`,
  };
}

function listDeferralEvents(before: readonly Deferral[], after: readonly Deferral[]): StepDownDecision['events'] {
  const listOnlyIn = (one: readonly Deferral[], other: readonly Deferral[]): Deferral[] => {
    const known = new Set(other.flatMap(({ instance, isCertain }) => (isCertain ? instance : [])));
    return one.filter(({ instance, isCertain }) => isCertain && !known.has(instance));
  };
  return [
    ...listOnlyIn(after, before).map(({ instance, description }): Parameters<Journal['log']> => {
      return [
        'warning',
        'vrrp.deferral_started',
        `${instance}: leaving the MASTER role to ${description}`,
        { instance },
      ];
    }),
    ...listOnlyIn(before, after).map(({ instance }): Parameters<Journal['log']> => {
      return [
        'notice',
        'vrrp.deferral_ended',
        `${instance}: this director no longer avoids the MASTER role`,
        { instance },
      ];
    }),
  ];
}

function stepDown({ stored }: AgentView, instance: string, shortfall: Shortfall, next: StepDownDecision): void {
  const cause = `automatic failover: ${describeShortfall(shortfall, stored?.self).cause}`;
  next.messages.push({ type: 'yield', instance, cause });
  next.events.push(['warning', 'vrrp.auto_failover_started', `${instance}: starting an ${cause}`, { instance }]);
}
