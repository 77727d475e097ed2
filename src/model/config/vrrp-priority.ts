/**
 * Computes the VRRP priority from tracker weights. The VRRP process and the election simulation of `lvsctl validate`
 * both use this code. A tracker with weight 0 does not affect the priority. When such a tracker is down, the instance
 * goes to FAULT.
 */

export interface WeightedTracker {
  /** The tracker's weight, from −253 to 253. */
  readonly weight: number;
  readonly isDown: boolean;
}

/** The priority of the address owner (RFC 9568 section 5.2.4). Trackers never change it. */
export const OWNER_PRIORITY = 255;
/**
 * The range of normal VRRP priorities. It excludes 0, which means that the MASTER is shutting down, and 255, which
 * marks the address owner.
 */
const [MIN_PRIORITY, MAX_PRIORITY] = [1, 254];

/**
 * Computes the priority like keepalived. A positive weight is added while its tracker is up, and a negative weight
 * while its tracker is down. The result is limited to 1–254.
 */
export function computeEffectivePriority(base: number, trackers: readonly WeightedTracker[]): number {
  return base === OWNER_PRIORITY ? base : clampPriority(addTrackerWeights(base, trackers));
}

/** Returns the base priority plus the tracker weights that currently apply. The result is not yet limited to 1–254. */
export function addTrackerWeights(base: number, trackers: readonly WeightedTracker[]): number {
  return trackers.reduce((sum, { weight, isDown }) => sum + (isDown === weight < 0 ? weight : 0), base);
}

export function clampPriority(sum: number): number {
  return Math.min(MAX_PRIORITY, Math.max(MIN_PRIORITY, sum));
}
