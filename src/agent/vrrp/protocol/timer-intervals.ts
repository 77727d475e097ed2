/** VRRP timer formulas, in fractional milliseconds (RFC 3768 section 6.1, RFC 9568 section 6.1). */

/**
 * Returns Skew_Time. Routers with lower priorities wait longer, so that the router with the highest priority takes over
 * first.
 * - Version 2: (256 − priority) / 256 seconds, regardless of the advertisement interval.
 * - Version 3: ((256 − priority) × Active_Adver_Interval) / 256.
 */
export function skewMs(version: 2 | 3, priority: number, masterAdvertMs: number): number {
  return ((256 - priority) * (version === 2 ? 1000 : masterAdvertMs)) / 256;
}

/**
 * Returns master_down, the time without advertisements after which the MASTER counts as dead. This time is three
 * advertisement intervals of the MASTER plus the skew time.
 */
export function masterDownMs(version: 2 | 3, priority: number, masterAdvertMs: number): number {
  return 3 * masterAdvertMs + skewMs(version, priority, masterAdvertMs);
}

/**
 * Returns the kernel lifetime of a VIP in whole seconds. The lifetime is longer than master_down, but short enough that
 * the VIP expires soon after the process dies.
 */
export function addressLifetimeSeconds(masterDown: number): number {
  return Math.ceil(masterDown / 1000) + 1;
}

/**
 * Returns the interval at which VIP lifetimes are renewed. They are renewed with each advertisement, but at most twice
 * a second.
 */
export function addressRefreshMs(advertIntervalMs: number): number {
  return Math.max(500, advertIntervalMs);
}

/**
 * The maximum time after start-up that an instance waits for the first results of health checks and tracked scripts.
 */
export const FIRST_RESULTS_TIMEOUT_MS = 10_000;

/**
 * How many probes are sent to check that no other host uses a VIP (PROBE_NUM in RFC 5227 section 1.1). The RFC spaces
 * the probes at least a second apart, but a shorter interval is used here.
 */
export const PROBE_COUNT = 3;
export const PROBE_INTERVAL_MS = 200;

/** How long one round of duplicate address detection takes: all probes for the VIPs, and the wait for replies. */
export const PROBE_ROUND_MS = PROBE_COUNT * PROBE_INTERVAL_MS;
