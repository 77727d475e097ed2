/** Describes the state of VRRP trackers for status output and alarms. */
import type { TrackerState } from './agent-state.ts';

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

/** Returns an alarm if the tracker counts as down. */
export function formatTrackerAlarm(tracker: TrackerState): string[] {
  const { kind, name, state, isDown, error } = tracker;
  if (!isDown) return [];
  const why = error === null ? '' : `: ${error}`;
  const reversed = state === 'up' ? ', which counts as down' : '';
  return [`${kind} ${name} ${describeTrackerState(kind, state)}${reversed}${why}`];
}
