/**
 * Quorum with hysteresis, as in keepalived (check/ipwrapper.c, update_quorum_state). Quorum is lost when the total
 * weight of healthy realservers is 0 or below weight − hysteresis, and regained at weight + hysteresis. In between it
 * does not change. Unlike in keepalived, realservers without a first check result never cause a loss of quorum. Pure.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthyWeight } from './service-tracker.ts';

export type Quorum = 'up' | 'down' | 'unknown';

/**
 * @param before - `unknown` at start-up; the first results then decide, and a weight within the hysteresis band counts
 * as up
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
