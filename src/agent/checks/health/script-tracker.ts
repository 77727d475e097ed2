/**
 * The state of a tracked script: `fall` failures in a row make it down, `rise` successes up; while nothing is known the
 * first result decides alone, as keepalived's vrrp_script has it. Pure.
 */
import type { TrackScriptConfig } from '../../../model/config/vrrp-instance.ts';
import type { HealthStatus } from './check-state.ts';

export interface ScriptTrackerState {
  readonly state: HealthStatus;
  /** Results in a row that speak against the state. */
  readonly contraryResults: number;
  /** By results; before that it is only what the configuration starts from, and says nothing against what was known before. */
  readonly isSettled: boolean;
}

export function updateScriptTracker(
  { state, contraryResults, isSettled }: ScriptTrackerState,
  { rise, fall }: Pick<TrackScriptConfig, 'rise' | 'fall'>,
  ok: boolean,
): ScriptTrackerState {
  const result = ok ? 'up' : 'down';
  if (state === result) return { state, contraryResults: 0, isSettled: true };
  const needed = state === 'unknown' ? 1 : ok ? rise : fall;
  return contraryResults + 1 >= needed
    ? { state: result, contraryResults: 0, isSettled: true }
    : { state, contraryResults: contraryResults + 1, isSettled };
}
