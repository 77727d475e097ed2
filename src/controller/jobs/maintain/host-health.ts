/** Decides whether a host is healthy, for `maintain` and the module `wait_healthy`. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { type DirectorView, findReadState, isUnread } from '../../../model/status/director-view.ts';
import { formatTrackerAlarm, listOwnedTrackers, type OwnedTracker } from '../../../model/status/vrrp-tracker-status.ts';
import { findDirectorProblem } from '../../judge/verify/select-findings.ts';
import { findJoinProblem } from '../../steps/take-out/await-announcement.ts';

export interface HealthSubject {
  readonly name: string;
  readonly isDirector: boolean;
  /** The services in which the host must pass its checks. */
  readonly drainTarget: { readonly services: readonly string[] } | null;
}

export function toHealthSubject({ directors, services }: Config, name: string): HealthSubject {
  const serving = services.filter(({ realservers }) => realservers.some((realserver) => realserver.name === name));
  return {
    name,
    isDirector: directors.some((director) => director.name === name),
    drainTarget: { services: serving.map((service) => service.name) },
  };
}

/**
 * Returns why the host is not healthy yet, or null. A realserver must have passed all its ordinary checks since the
 * wait began. A role check only needs a result.
 * @param fromMs - when each director was first read, on its own clock; this function adds missing directors
 */
export function findHostProblem(
  config: Config,
  views: readonly DirectorView[],
  { name, isDirector, drainTarget }: HealthSubject,
  fromMs: Map<string, number>,
): string | null {
  const problems = views.flatMap((view) => {
    if (isUnread(view)) return view.foreign ? [] : [`${view.director} is not responding: ${view.silence}`];
    const { director, state } = view;
    const sinceMs = fromMs.get(director) ?? state.at;
    fromMs.set(director, sinceMs);
    const { services } = selectDirectorConfig(config, director);
    return services
      .filter((service) => drainTarget?.services.includes(service.name) && !state.waiting?.includes(service.name))
      .flatMap((service) => findServiceHealthProblem(service, state, name, sinceMs) ?? []);
  });
  const own = isDirector ? (findDirectorProblem(config, views, name) ?? findPendingJoin(views, name)) : null;
  return own ?? problems[0] ?? null;
}

function findPendingJoin(views: readonly DirectorView[], name: string): string | null {
  const state = findReadState(views, name);
  const problem = state ? findJoinProblem(state) : null;
  return problem === null || problem.isWithdrawn ? null : problem.why;
}

function findServiceHealthProblem(
  service: ServiceConfig,
  state: AgentState,
  realserver: string,
  backAtMs: number,
): string | null {
  const checks = service.realservers
    .filter(({ name }) => name === realserver)
    .flatMap((destination) => destination.checks);
  const probeMs = Math.max(0, ...checks.map(({ timing }) => timing.intervalMs + timing.timeoutMs));
  const found = state.checks.filter((check) => check.service === service.name && check.realserver === realserver);
  // The agent runs and lists equal checks only once, so their numbers cannot be compared.
  if (found.length === 0 && checks.length > 0) return `${state.director} has not started checking it yet`;
  const bad = found.find(({ verdict, lastError, role }) =>
    role ? verdict === 'unknown' : verdict !== 'up' || lastError !== null,
  );
  if (bad !== undefined) {
    const how = bad.lastError === null ? `is ${bad.verdict}` : `is failing (${bad.lastError})`;
    return `check ${bad.check} ${how} on ${state.director}`;
  }
  // Without `ranAt` (agents before 0.8.0), a result is new after one more interval and timeout. The same wait applies
  // to a lame duck, which skips its `via: vip` probes.
  const isLameDuck = state.vrrp.instances.some(({ lameDuckUntil }) => lameDuckUntil !== undefined);
  const isStale = found.some(({ ranAt, since }) =>
    ranAt === undefined || isLameDuck ? since < backAtMs && state.at < backAtMs + probeMs : (ranAt ?? 0) < backAtMs,
  );
  return isStale ? `${state.director} has no new check result yet` : null;
}

/**
 * Lists the trackers that a director need not have up after its maintenance: those that are down before it. For a
 * MASTER, also those that are down on every BACKUP, because such a tracker can follow the role.
 */
export function listExcusedTrackers(states: readonly AgentState[], director: string): Set<string> {
  const all = states.flatMap((state) => listOwnedTrackers(state).map((own) => ({ ...own, director: state.director })));
  const isExcused = (own: OwnedTracker): boolean => {
    const onBackups = all.filter((other) => toTrackerKey(other) === toTrackerKey(own) && !other.isServing);
    return (
      own.tracker.isDown || (own.isServing && onBackups.length > 0 && onBackups.every(({ tracker }) => tracker.isDown))
    );
  };
  return new Set(all.filter((own) => own.director === director && isExcused(own)).map(toTrackerKey));
}

export function listServingTrackers(state: AgentState): { readonly key: string; readonly isDown: boolean }[] {
  return listOwnedTrackers(state).flatMap((own) =>
    own.isServing && !own.tracker.role ? { key: toTrackerKey(own), isDown: own.tracker.isDown } : [],
  );
}

function toTrackerKey({ owner, tracker }: OwnedTracker): string {
  return `${owner} ${tracker.kind} ${tracker.name}`;
}

/** Describes the trackers that are down. The health of a service does not count, because the director is not its cause. */
export function listDownTrackers(state: AgentState | undefined | null, excused: ReadonlySet<string>): string[] {
  const awaited = (state ? listOwnedTrackers(state) : []).filter(
    (own) => own.tracker.kind !== 'service' && !excused.has(toTrackerKey(own)),
  );
  return [...new Set(awaited.flatMap(({ tracker }) => formatTrackerAlarm(tracker)))];
}
