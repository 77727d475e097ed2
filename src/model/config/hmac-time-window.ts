/**
 * Returns how far the timestamp in a VRRP advertisement may differ from the receiver's clock. Advertisements have a
 * timestamp only with HMAC signing, an extension to VRRP, where it prevents replay attacks. The limit is three
 * advertisement intervals, but at least 5 s, like keepalived's `time_window`.
 */
export function getHmacWindowMs(advertIntervalMs: number): number {
  return Math.max(3 * advertIntervalMs, 5_000);
}
