/**
 * Returns the maximum clock difference that is allowed between the sender and the receiver of a signed advertisement.
 * It is three advertisement intervals, but at least 5 s, like keepalived's `time_window`.
 */
export function getHmacWindowMs(advertIntervalMs: number): number {
  return Math.max(3 * advertIntervalMs, 5_000);
}
