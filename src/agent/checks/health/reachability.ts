/**
 * How well this director sees a service: where nearly all of it fails for one director only, that one is not to be believed, and
 * should not be the one that serves. Pure.
 */
import type { ServiceHealth, ServiceRules } from './service-health.ts';

/** `failing`: it fails open for so long that every other director has had the time to find the same; `poor`: neither that nor well. */
export type Reachability = 'well' | 'poor' | 'failing';

/** Of one look until its word has come to the others. */
const PEER_SYNC_DELAY_MS = 3_000;

/** @param wanted - how many of its realservers are to serve */
export function evaluateReachability(
  { failOpen: { up, open }, quorum }: ServiceHealth,
  { failOpen: { windowMs } }: Pick<ServiceRules, 'failOpen'>,
  undrainedCount: number,
  nowMs: number,
): Reachability {
  if (open !== null) return nowMs - open.sinceMs >= windowMs + PEER_SYNC_DELAY_MS ? 'failing' : 'poor';
  return quorum === 'up' && 2 * up.size >= undrainedCount ? 'well' : 'poor';
}
