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
   * Whether script results have confirmed the state. Until then, the state is only the configured initial value and
   * must not replace a state that was known earlier.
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
