/** Computes the duration of a service outage from the failed requests. */
import type { Gap } from './request-statistics.ts';

/**
 * Returns the longest outage, which is a series of consecutive failed requests. Its duration is 0 ms if no request
 * failed. An outage is measured from the start of the last successful request before it to the start of the first one
 * after it. This overestimates the real outage by at most two request intervals.
 * @param failedMs - the scheduled start times of the failed requests, in any order; they must differ by multiples of
 * `intervalMs`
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
