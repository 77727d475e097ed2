/** Computes the duration of a service outage from the failed requests. */
import type { Gap } from './tally.ts';

/**
 * Returns the longest period in which all started requests failed, or 0 ms if none failed. It is measured between the
 * start times of the surrounding successful requests, so it is never too short and at most two intervals too long.
 * @param failedMs - scheduled start times of the failed requests, in any order, a whole number of intervals apart
 */
export function findLongestOutage(failedMs: readonly number[], intervalMs: number): Gap {
  let longest: Gap = { fromMs: 0, toMs: 0, ms: 0 };
  let first: number | undefined;
  let last: number | undefined;
  for (const due of failedMs.toSorted((a, b) => a - b)) {
    if (first === undefined || last === undefined || due - last > 1.5 * intervalMs) first = due;
    last = due;
    const outage = { fromMs: first - intervalMs, toMs: last + intervalMs };
    const ms = outage.toMs - outage.fromMs;
    if (ms > longest.ms) longest = { ...outage, ms };
  }
  return longest;
}
