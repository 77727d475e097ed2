/**
 * Rates how well this director can reach the realservers of a service. If nearly all realservers fail their checks on
 * only one director, the fault is at that director, so that director should not be MASTER. Does no I/O.
 */
import type { ServiceHealth, ServiceRules } from './service-health.ts';

/**
 * The reachability of a service's realservers from this director:
 * - `well`: the service has quorum, and at least half of its undrained realservers are up.
 * - `failing`: nearly all realservers fail their checks (fail-open). This has lasted long enough that the other
 * directors would have reported the same failure if they had it too.
 * - `poor`: any other case.
 */
export type Reachability = 'well' | 'poor' | 'failing';

/** The time allowed for a director to report a change in realserver health to the other directors. */
const PEER_SYNC_DELAY_MS = 3_000;

/**
 * Rates whether enough realservers of one service pass their health checks on this director.
 * @param undrainedCount - the number of realservers that should be serving
 */
export function evaluateReachability(
  { failOpen: { up, open }, quorum }: ServiceHealth,
  { failOpen: { windowMs } }: Pick<ServiceRules, 'failOpen'>,
  undrainedCount: number,
  nowMs: number,
): Reachability {
  if (open !== null) return nowMs - open.sinceMs >= windowMs + PEER_SYNC_DELAY_MS ? 'failing' : 'poor';
  return quorum === 'up' && 2 * up.size >= undrainedCount ? 'well' : 'poor';
}
