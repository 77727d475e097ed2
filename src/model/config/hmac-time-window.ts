/**
 * The maximum clock difference allowed for a signed advertisement: max(3 × advertisement interval, 5 s), like
 * keepalived's `time_window`.
 */
export function getHmacWindowMs(advertIntervalMs: number): number {
  return Math.max(3 * advertIntervalMs, 5_000);
}
