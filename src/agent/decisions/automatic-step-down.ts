/**
 * Hands over the MASTER role when most checks of a service fail on this director but pass on a peer. This director
 * keeps its last working realservers in service (fail-open). This director does not become MASTER again while the
 * condition lasts.
 *
 * A director steps down only if it is MASTER and a peer reports that the checks pass on that peer. Two directors
 * therefore never step down together. If no peer takes over, this director stays MASTER. A director that cannot program
 * its IPVS table steps down in the same way. step-down-damping.ts keeps the role from moving back and forth.
 */

import { findOtherGroupMembers } from '../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import { computeFailOpenRules } from '../checks/health/fail-open.ts';
import { CONTACT_TIMEOUT_MS, hasConfig } from '../peer-sync/peer-state.ts';
import type { Journal } from '../runtime/journal.ts';
import type { ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';
import type { AgentView } from './agent-view.ts';
import type { Deferral } from './holds.ts';
import { listLocalInstances } from './local-instances.ts';
import { findObstacle, getInstanceGroup, listObstacles } from './obstacles.ts';
import { isResting, type StepDown, startRest } from './step-down-damping.ts';

/**
 * Added to the time that health checks need to recover, because both directors evaluate and report their health only
 * once a second.
 */
const RECOVERY_MARGIN_MS = 3_000;

/** A reason to leave the MASTER role to a peer, with its text for each message. */
interface Failure {
  /** Completes "leaving the MASTER role to …". */
  readonly description: string;
  /** Completes "waits for …". */
  readonly reason: string;
  /** Completes "automatic failover:". */
  readonly cause: string;
}

export interface StepDownDecision {
  /** The first VIP of each instance that no peer may hand over to this director, because it is degraded or resting. */
  readonly degradedVips: string[];
  readonly deferrals: Deferral[];
  readonly messages: ToVrrp[];
  readonly events: Parameters<Journal['log']>[];
  /** The last step-down of each instance, by its first VIP, which does not change when it is renamed. */
  readonly stepDowns: Map<string, StepDown>;
  /** When each instance was last degraded both here and on all peers, by its first VIP. */
  readonly degradedEverywhereMs: Map<string, number>;
}

/** Returns the degraded VIPs before the first decision, when no service counts as healthy yet. */
export function listUnratedVips(view: AgentView): string[] {
  return listWithServices(view).map(getFirstVip);
}

export function decideStepDown(view: AgentView, before?: StepDownDecision): StepDownDecision {
  const unhealthy = new Set(
    listWithServices(view).filter(({ name }) =>
      findObstacle(listObstacles(view, getInstanceGroup(view, name)), 'table-errors', 'degraded'),
    ),
  );
  const next: StepDownDecision = {
    degradedVips: [...unhealthy].map(getFirstVip),
    deferrals: [],
    messages: [],
    events: [],
    stepDowns: new Map(before?.stepDowns),
    degradedEverywhereMs: new Map(before?.degradedEverywhereMs),
  };
  const masters = new Set(view.vrrp.instances.flatMap(({ name, state }) => (state === 'MASTER' ? name : [])));
  const deferred = new Map(before?.deferrals.map((deferral) => [deferral.instance, deferral]));
  for (const instance of listLocalInstances(view.stored)) {
    const peer = unhealthy.has(instance) ? findSuccessor(view, instance, next) : undefined;
    const failure = peer === undefined ? undefined : findFailure(view, instance, peer);
    updateDeferral(view, instance.name, failure, deferred.get(instance.name), next);
    if (!masters.has(instance.name)) recordMoved(view, getFirstVip(instance), next);
    else if (failure !== undefined) stepDown(view, instance, failure, next);
  }
  return next;
}

/**
 * Returns a healthier peer for an instance that is degraded here. After a failure on all directors, their
 * checks recover at different times. A peer that recovers first counts only when the local checks have had their
 * time to recover too.
 */
function findSuccessor(view: AgentView, instance: InstanceConfig, next: StepDownDecision): string | undefined {
  const [vip, peer] = [getFirstVip(instance), findHealthierPeer(view, instance)];
  if (peer === undefined) next.degradedEverywhereMs.set(vip, view.nowMs);
  const everywhereMs = next.degradedEverywhereMs.get(vip);
  if (peer === undefined || everywhereMs === undefined) return peer;
  const names = new Set(getInstanceGroup(view, instance.name).services);
  const services = view.stored?.config.services.filter(({ name }) => names.has(name)) ?? [];
  const recoveryMs = Math.max(0, ...services.map((service) => computeFailOpenRules(service).settleMs));
  return view.nowMs - everywhereMs >= recoveryMs + RECOVERY_MARGIN_MS ? peer : undefined;
}

/**
 * Returns a peer that has recently reported the instance and its sync group as healthy, which an older release never
 * does. A peer with another configuration does not count, because it may check other realservers.
 */
function findHealthierPeer({ nowMs, stored, peers }: AgentView, instance: InstanceConfig): string | undefined {
  if (stored === null) return undefined;
  const members = [instance, ...findOtherGroupMembers(stored.config, instance)];
  return peers.all.find((peer) => {
    const { degradedVips, atMs = 0 } = peer.lastMessage ?? {};
    if (degradedVips == null || !hasConfig(peer, stored) || nowMs - atMs > CONTACT_TIMEOUT_MS) return false;
    const takesPart = members.every(({ speakers }) => speakers.some(({ director }) => director === peer.director));
    return takesPart && !members.some((member) => degradedVips.includes(getFirstVip(member)));
  })?.director;
}

function findFailure(view: AgentView, { name }: InstanceConfig, peer: string): Failure | undefined {
  const [self, obstacles] = [view.stored?.self, listObstacles(view, getInstanceGroup(view, name))];
  if (findObstacle(obstacles, 'table-failed'))
    return {
      description: `${peer}: the IPVS table cannot be programmed here`,
      reason: `the IPVS table to be programmed here as it is on ${peer}`,
      cause: `the IPVS table could not be programmed on ${self}`,
    };
  const failing = obstacles.flatMap(({ kind, subject }) => (kind === 'fail-open' ? subject : [])).join(' and ');
  if (failing === '') return undefined;
  return {
    description: `${peer}: most checks of service ${failing} fail here but pass on ${peer}`,
    reason: `the checks of service ${failing} to pass here as they do on ${peer}`,
    cause: `checks failed on ${self} and passed on ${peer}`,
  };
}

function updateDeferral(
  { wallMs }: AgentView,
  instance: string,
  failure: Failure | undefined,
  before: Deferral | undefined,
  { deferrals, events }: StepDownDecision,
): void {
  if (failure) deferrals.push({ instance, reason: failure.reason, since: before?.since ?? wallMs });
  if (failure && !before) {
    const message = `${instance}: leaving the MASTER role to ${failure.description}`;
    events.push(['warning', 'vrrp.deferral_started', message, { instance }]);
  } else if (before && !failure) {
    const message = `${instance}: this director no longer avoids the MASTER role`;
    events.push(['notice', 'vrrp.deferral_ended', message, { instance }]);
  }
}

function recordMoved({ nowMs }: AgentView, vip: string, { stepDowns, degradedVips }: StepDownDecision): void {
  const last = stepDowns.get(vip);
  if (last !== undefined) stepDowns.set(vip, { ...last, hasMoved: true });
  if (isResting(last, nowMs) && !degradedVips.includes(vip)) degradedVips.push(vip);
}

function stepDown({ nowMs, vrrp }: AgentView, config: InstanceConfig, failure: Failure, next: StepDownDecision): void {
  const [instance, vip, cause] = [config.name, getFirstVip(config), `automatic failover: ${failure.cause}`];
  if (!vrrp.isConnected || isResting(next.stepDowns.get(vip), nowMs)) return;
  next.stepDowns.set(vip, startRest(next.stepDowns.get(vip), nowMs));
  next.messages.push({ type: 'yield', instance, cause });
  next.events.push(['warning', 'vrrp.auto_failover_started', `${instance}: starting an ${cause}`, { instance }]);
}

function listWithServices(view: AgentView): InstanceConfig[] {
  return view.stored?.config.instances.filter(({ name }) => getInstanceGroup(view, name).services.length > 0) ?? [];
}

function getFirstVip(instance: InstanceConfig): string {
  return listInstanceIds(instance)[0] ?? '';
}
