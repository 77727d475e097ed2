/**
 * Fail-open: keeps realservers in service when nearly all realservers of a service fail their checks at once. In that
 * case the check or the network is probably broken, so the realservers that were healthy just before keep serving. Does
 * no I/O: each update returns the next state.
 *
 * Fail-open starts when at least two realservers go down within `windowMs`, and they make up at least the fraction
 * `share` of the healthy realservers. Once the failing fraction is below `share`, the recovered realservers prove that
 * the check works, so a realserver that still fails its probes is taken out of service at once. A realserver that
 * passes its probes but is not up yet stays for up to `settleMs`, so that the first one to recover does not get all
 * the traffic. Fail-open ends when it keeps no realserver any more.
 */

import type { CheckTiming } from '../../../model/config/checks/shared-keys.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthStatus } from './check-state.ts';

export interface FailOpenRules {
  /**
   * The fraction of realservers that must fail to start fail-open, from 0 to 1. A value of 1 or more disables
   * fail-open.
   */
  readonly share: number;
  /** The time window within which realserver failures count as simultaneous. */
  readonly windowMs: number;
  /** The longest delay between the recovery of a realserver and the moment when its checks report it as up. */
  readonly settleMs: number;
}

export interface FailOpenState {
  /** The realservers that were up at the last update. */
  readonly up: ReadonlySet<string>;
  /**
   * When each down realserver went from up to down. Realservers that were never up, or that failed before the last
   * fail-open ended, are not listed.
   */
  readonly failedAtMs: ReadonlyMap<string, number>;
  /** The state of the active fail-open, or null while fail-open is inactive. */
  readonly open: ActiveFailOpen | null;
}

interface ActiveFailOpen {
  readonly sinceMs: number;
  /** The realservers that fail their checks but that fail-open keeps in service. */
  readonly held: ReadonlySet<string>;
  /**
   * When the fraction of failing realservers dropped below the threshold `share`. null while the fraction is at or
   * above the threshold.
   */
  readonly belowShareSinceMs: number | null;
}

/**
 * The health status of one realserver, as input for fail-open. Drained realservers are left out, because they count as
 * neither healthy nor failed.
 */
export interface RealserverSample {
  readonly name: string;
  readonly verdict: HealthStatus;
  /** When the status last changed, on the same clock as `nowMs`. */
  readonly sinceMs: number;
  /** True if the realserver is down, but has passed the latest probe of each check that is down. */
  readonly isRecovering: boolean;
}

export const INITIAL_FAIL_OPEN_STATE: FailOpenState = { up: new Set(), failedAtMs: new Map(), open: null };

/**
 * Computes the fail-open rules of a service, which keep realservers in service when nearly all of them fail at once.
 *
 * The checks detect simultaneous failures at different times. Probes are spread over their interval, each failed probe
 * is retried `retries` times, and a timeout takes longer than a refused connection. The time window for "at once" is
 * therefore the slowest possible detection minus the fastest.
 */
export function computeFailOpenRules({ failOpenShare, realservers }: ServiceConfig): FailOpenRules {
  const timings = realservers.flatMap(({ checks }) => checks.map(({ timing }) => timing));
  const longest = (read: (timing: CheckTiming) => number): number =>
    timings.reduce((most, timing) => Math.max(most, read(timing)), 0);
  const shortest = (read: (timing: CheckTiming) => number): number =>
    timings.reduce((least, timing) => Math.min(least, read(timing)), longest(read));
  return {
    share: failOpenShare,
    windowMs: Math.max(0, longest(maxDetectionMs) - shortest(minDetectionMs)),
    settleMs: longest(({ intervalMs, timeoutMs, rise }) => Math.max(1, rise) * intervalMs + timeoutMs),
  };
}

/** Returns the longest time from the failure of a realserver until the check reports it as down. */
function maxDetectionMs({ intervalMs, timeoutMs, retries, retryDelayMs }: CheckTiming): number {
  return intervalMs + (1 + retries) * timeoutMs + retries * retryDelayMs;
}

function minDetectionMs({ retries, retryDelayMs }: CheckTiming): number {
  return retries * retryDelayMs;
}

export function updateFailOpen(
  before: FailOpenState,
  rules: FailOpenRules,
  samples: readonly RealserverSample[],
  nowMs: number,
): FailOpenState {
  const up = new Set(samples.filter(({ verdict }) => verdict === 'up').map(({ name }) => name));
  const failedAtMs = new Map<string, number>();
  for (const { name, verdict, sinceMs } of samples) {
    const at = before.failedAtMs.get(name) ?? (before.up.has(name) ? sinceMs : undefined);
    if (verdict === 'down' && at !== undefined) failedAtMs.set(name, at);
  }
  if (rules.share >= 1) return { up, failedAtMs, open: null };
  const recovering = new Set(samples.filter(({ isRecovering }) => isRecovering).map(({ name }) => name));
  const open =
    before.open === null
      ? tryStartFailOpen(rules, up, failedAtMs, nowMs)
      : continueFailOpen(before.open, rules, { up, recovering }, failedAtMs, nowMs);
  // When fail-open ends, the checks are known to work, so any realserver that still fails is really down. Forget the
  // failure times, so that these realservers cannot trigger fail-open again.
  const hasEnded = before.open !== null && open === null;
  return { up, failedAtMs: hasEnded ? new Map() : failedAtMs, open };
}

/**
 * Whether fail-open can still start with a realserver that has failed.
 * @param hasPassed - whether another realserver has passed its checks since that failure
 */
export function mayStartFailOpen(
  state: FailOpenState,
  { share, windowMs }: FailOpenRules,
  { failedAtMs, hasPassed }: { readonly failedAtMs: number; readonly hasPassed: (name: string) => boolean },
  nowMs: number,
): boolean {
  if (share >= 1 || failedAtMs < nowMs - windowMs) return false;
  const passed = [...state.up].filter(hasPassed).length;
  const failing =
    [...state.failedAtMs.values()].filter((atMs) => atMs >= nowMs - windowMs).length + state.up.size - passed;
  return failing >= 2 && reachesShare(failing, passed, share);
}

function tryStartFailOpen(
  { share, windowMs }: FailOpenRules,
  up: ReadonlySet<string>,
  failedAtMs: FailOpenState['failedAtMs'],
  nowMs: number,
): ActiveFailOpen | null {
  const recent = [...failedAtMs].filter(([, atMs]) => atMs >= nowMs - windowMs).map(([name]) => name);
  if (recent.length < 2 || !reachesShare(recent.length, up.size, share)) return null;
  return { sinceMs: nowMs, held: new Set(recent), belowShareSinceMs: null };
}

/**
 * Returns the next state of a fail-open that is already active. Realservers that fail while fail-open is active also
 * stay in service.
 */
function continueFailOpen(
  { sinceMs, held, belowShareSinceMs }: ActiveFailOpen,
  { share, settleMs }: FailOpenRules,
  { up, recovering }: { readonly up: ReadonlySet<string>; readonly recovering: ReadonlySet<string> },
  failedAtMs: FailOpenState['failedAtMs'],
  nowMs: number,
): ActiveFailOpen | null {
  const failing = new Set(
    [...failedAtMs].filter(([name, atMs]) => held.has(name) || atMs >= sinceMs).map(([name]) => name),
  );
  if (failing.size === 0) return null;
  if (reachesShare(failing.size, up.size, share)) return { sinceMs, held: failing, belowShareSinceMs: null };
  const belowSinceMs = belowShareSinceMs ?? nowMs;
  const kept = new Set([...failing].filter((name) => recovering.has(name)));
  if (kept.size === 0 || nowMs - belowSinceMs >= settleMs) return null;
  return { sinceMs, held: kept, belowShareSinceMs: belowSinceMs };
}

function reachesShare(failing: number, up: number, share: number): boolean {
  return failing >= share * (failing + up) - 1e-9;
}
