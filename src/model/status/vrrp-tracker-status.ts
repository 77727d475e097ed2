/** Describes the state of VRRP trackers for status output and alarms. */
import type { AgentState, TrackerState } from './agent-state.ts';

/** Lists the trackers that lower the priority, such as `script nginx is down (weight −20)`. */
export function describePriorityAdjustments(trackers: readonly TrackerState[]): string[] {
  return trackers
    .filter(({ isDown, weight }) => isDown && weight !== 0)
    .map(({ kind, name, state, weight }) => {
      const signed = `${weight < 0 ? '−' : '+'}${Math.abs(weight)}`;
      return `${kind} ${name} ${describeTrackerState(kind, state)} (weight ${signed})`;
    });
}

function describeTrackerState(kind: TrackerState['kind'], state: TrackerState['state']): string {
  if (kind !== 'file' || state === 'unknown') return `is ${state}`;
  return state === 'down' ? 'exists' : 'does not exist';
}

interface Tracking {
  readonly trackers?: readonly Pick<TrackerState, 'role' | 'isDown' | 'state'>[] | undefined;
}

/** Whether an instance cannot be MASTER, because a tracker with `role: true` is down. */
export function lacksTrackedRole({ trackers = [] }: Tracking): boolean {
  return trackers.some(({ role, isDown }) => role && isDown);
}

export function hasTrackedRole({ trackers = [] }: Tracking): boolean {
  const roles = trackers.filter(({ role }) => role);
  return roles.length > 0 && roles.every(({ isDown, state }) => !isDown && state !== 'unknown');
}

/** Returns an alarm if the tracker counts as down, unless it asks for a role. */
export function formatTrackerAlarm(tracker: TrackerState): string[] {
  const { kind, name, state, isDown, error } = tracker;
  if (!isDown || tracker.role) return [];
  const why = error === null ? '' : `: ${error}`;
  const reversed = state === 'up' ? ', which counts as down' : '';
  return [`${kind} ${name} ${describeTrackerState(kind, state)}${reversed}${why}`];
}

export interface OwnedTracker {
  readonly tracker: TrackerState;
  /** null for a tracker of an announcement. */
  readonly instance: string | null;
  readonly owner: string;
  /** Whether the clients of the owner's VIPs reach this director. */
  readonly isServing: boolean;
}

export function listOwnedTrackers({ vrrp, bgp }: AgentState): OwnedTracker[] {
  return [
    ...vrrp.instances.flatMap(({ name, state, trackers }) =>
      trackers.map((tracker) => ({ tracker, instance: name, owner: name, isServing: state === 'MASTER' })),
    ),
    ...(bgp?.announcements ?? []).flatMap(({ name, state, trackers = [] }) =>
      trackers.map((tracker) => ({ tracker, instance: null, owner: name, isServing: state === 'announced' })),
    ),
  ];
}

/** Lists the trackers that are down without causing FAULT or another priority, so that the director may still serve. */
export function listSickTrackers(state: AgentState): OwnedTracker[] {
  return listOwnedTrackers(state).filter(({ tracker }) => tracker.isDown && tracker.onFail !== undefined);
}
