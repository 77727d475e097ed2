/**
 * The state of a script that a VRRP instance tracks. The state changes to down after `fall` consecutive failures, and
 * to up after `rise` consecutive successes. While the state is unknown, the first result decides, as in keepalived's
 * vrrp_script. Does no I/O.
 */
import type { TrackScriptConfig } from '../../../model/config/vrrp-instance.ts';
import type { HealthStatus } from './check-state.ts';

export interface ScriptTrackerState {
  readonly state: HealthStatus;
  /**
   * The number of consecutive script results that contradict the current state, such as failures while the state is up.
   */
  readonly contraryResults: number;
  /**
   * True once results of the script have confirmed the state. Before that, the state is only the configured initial
   * value, so it must not overwrite a state that the VRRP process already knows.
   */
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
