/** Computes the retry delay for a failed alert delivery. Pure. */

const [INITIAL_DELAY_MS, MAX_DELAY_MS] = [5_000, 600_000];

/**
 * The delay doubles with each failure, up to ten minutes. Half of it is random jitter, so that directors do not all
 * retry a recovering server at the same time.
 * @param failures - number of consecutive failures, starting at 1
 * @param random - 0 ≤ random < 1
 */
export function getRetryDelayMs(failures: number, random: number): number {
  const fullMs = Math.min(MAX_DELAY_MS, INITIAL_DELAY_MS * 2 ** Math.min(failures - 1, 20));
  return fullMs / 2 + (fullMs / 2) * random;
}
