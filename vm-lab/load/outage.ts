/** Computes the duration of a service outage from the failed requests. */
import type { Gap } from './request-statistics.ts';

/**
 * Returns the longest period in which all started requests failed, or 0 ms if none failed. The period is measured
 * between the start times of the successful requests before and after it. The result is therefore never too short, and
 * at most two intervals too long.
 * @param failedMs - the scheduled start times of the failed requests, in any order; they must differ by multiples of
 * the interval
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
