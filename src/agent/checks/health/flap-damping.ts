/**
 * Flap damping. Each time a realserver fails soon after it came up, it needs twice as many consecutive successes to
 * come up again. The count of such failures resets when the realserver has been up for five minutes. Damping never
 * makes a realserver wait longer than five minutes. The prober skips damping when a service that uses the check has
 * lost its quorum. Does no I/O.
 */
import type { CheckTiming } from '../../../model/config/checks/shared-keys.ts';

/** A realserver that has been up for this long is no longer flapping. */
const STABLE_AFTER_MS = 300_000;
/**
 * The longest time for which flap damping makes a recovered realserver wait before it counts as up. This limit never
 * reduces the configured number of required successes (`rise`).
 */
const MAX_DAMPING_MS = 300_000;

/**
 * Returns the flap count after a failure. The count restarts at 1 if the realserver was up for five minutes or more.
 */
export function nextFlapCount(falls: number, upForMs: number): number {
  return upForMs < STABLE_AFTER_MS ? falls + 1 : 1;
}

/** Returns the number of consecutive successes needed to go from down to up. */
export function computeDampedRise(
  { rise, intervalMs, flapDamping }: Pick<CheckTiming, 'rise' | 'intervalMs' | 'flapDamping'>,
  falls: number,
): number {
  const configured = Math.max(1, rise);
  if (flapDamping === false) return configured;
  const maximum = Math.max(configured, Math.ceil(MAX_DAMPING_MS / intervalMs));
  return Math.min(configured * 2 ** Math.max(0, falls - 1), maximum);
}

interface FlapState {
  readonly falls: number;
  readonly verdict: 'up' | 'down' | 'unknown';
  readonly sinceMs: number;
}

/** Whether the realserver currently counts as flapping. */
export function isFlapping({ falls, verdict, sinceMs }: FlapState, nowMs: number): boolean {
  return falls > 1 && (verdict === 'down' || nowMs - sinceMs < STABLE_AFTER_MS);
}
