/** VRRP timer formulas, in fractional milliseconds (RFC 3768 section 6.1, RFC 9568 section 6.1). */

/**
 * Skew_Time: lower priorities wait longer, so that the highest priority takes over first.
 * Version 2: (256 − priority) / 256 seconds, regardless of the interval.
 * Version 3: ((256 − priority) × Active_Adver_Interval) / 256.
 */
export function skewMs(version: 2 | 3, priority: number, masterAdvertMs: number): number {
  return ((256 - priority) * (version === 2 ? 1000 : masterAdvertMs)) / 256;
}

/** master_down: the MASTER counts as dead after three of its advertisement intervals plus the skew time. */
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

/** VIP lifetimes are renewed with each advertisement, but at most twice a second. */
export function addressRefreshMs(advertIntervalMs: number): number {
  return Math.max(500, advertIntervalMs);
}

/** Maximum wait after start-up for the first health check and script results. */
export const FIRST_RESULTS_TIMEOUT_MS = 10_000;

/**
 * The number of duplicate address probes (PROBE_NUM in RFC 5227 section 1.1). The RFC spaces the probes at least a
 * second apart, but a shorter interval is used here.
 */
export const PROBE_COUNT = 3;
export const PROBE_INTERVAL_MS = 200;

/** Duration of one round of duplicate address probes, including the wait for replies. */
export const PROBE_ROUND_MS = PROBE_COUNT * PROBE_INTERVAL_MS;
