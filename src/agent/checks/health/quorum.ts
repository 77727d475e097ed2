/**
 * Decides whether a service has quorum, with hysteresis, as in keepalived (check/ipwrapper.c, update_quorum_state).
 * Quorum is lost when the total weight of the healthy realservers is 0, or is below the quorum weight minus the
 * hysteresis. Quorum is regained when the total reaches the quorum weight plus the hysteresis. Between these limits the
 * state does not change. Unlike in keepalived, realservers without a first check result never cause a loss of quorum.
 * Does no I/O.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthyWeight } from './service-tracker.ts';

export type Quorum = 'up' | 'down' | 'unknown';

/**
 * Returns the new quorum state of a service.
 * @param before - the previous state, or `unknown` at start-up. At start-up the first check results decide, and a total
 * weight between the two hysteresis limits counts as up.
 */
export function updateQuorum(
  before: Quorum,
  { alive, undecided }: HealthyWeight,
  { weight, hysteresis }: Pick<ServiceConfig['quorum'], 'weight' | 'hysteresis'>,
): Quorum {
  const maxPossible = alive + undecided;
  if (maxPossible === 0 || maxPossible < weight - hysteresis) return 'down';
  if (alive >= weight + hysteresis) return 'up';
  return before === 'unknown' && undecided === 0 ? 'up' : before;
}
