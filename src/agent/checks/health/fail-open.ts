/**
 * When nearly all realservers of a service fail at once, the check or the network is broken, not they: the last set that lived
 * goes on serving. Pure: each look at the verdicts gives the next state.
 *
 * It begins when two at least, and at least `share` of those that lived, have gone from up to down within one window. It ends
 * when none of them fails any more; or when fewer than `share` have failed for as long as a recovery takes: then failing is no
 * longer common, what works is proved by those that are back, and whoever still fails is taken out.
 */
import type { CheckTiming, ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthStatus } from './check-state.ts';

export interface FailOpenRules {
  /** 0–1; 1 or more: never. */
  readonly share: number;
  /** What fails within this has failed at once. */
  readonly windowMs: number;
  /** What recovers together has recovered within this. */
  readonly settleMs: number;
}

export interface FailOpenState {
  /** Those that were up at the last look. */
  readonly up: ReadonlySet<string>;
  /** When those that are down went from up to down; what was never up does not stand here. */
  readonly failedAtMs: ReadonlyMap<string, number>;
  /** null: verdicts count as they are. */
  readonly open: ActiveFailOpen | null;
}

interface ActiveFailOpen {
  readonly sinceMs: number;
  /** Failed, and to be served all the same. */
  readonly held: ReadonlySet<string>;
  /** Since when fewer than the share fail, or null: they still do. */
  readonly belowShareSinceMs: number | null;
}

/** A realserver that operators want to serve: whoever is drained neither fails nor lives. */
export interface RealserverSample {
  readonly name: string;
  readonly verdict: HealthStatus;
  /** When it came to be so, on the clock of the looks. */
  readonly sinceMs: number;
}

export const INITIAL_FAIL_OPEN_STATE: FailOpenState = { up: new Set(), failedAtMs: new Map(), open: null };

/**
 * Probes of one interval are spread over it, so what breaks at one moment is found within an interval; then it is asked again
 * `retries` times, and one that is refused at once is down earlier than one whose every answer is waited for.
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

/** From the moment at which it breaks to its verdict, at the most and at the least. */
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
  const open =
    before.open === null
      ? tryStartFailOpen(rules, up, failedAtMs, nowMs)
      : continueFailOpen(before.open, rules, up, failedAtMs, nowMs);
  // Whoever still fails when it ends has failed for itself: that does not begin it again.
  const hasEnded = before.open !== null && open === null;
  return { up, failedAtMs: hasEnded ? new Map() : failedAtMs, open };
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

/** Whoever fails while it lasts is held, too. */
function continueFailOpen(
  { sinceMs, held, belowShareSinceMs }: ActiveFailOpen,
  { share, settleMs }: FailOpenRules,
  up: ReadonlySet<string>,
  failedAtMs: FailOpenState['failedAtMs'],
  nowMs: number,
): ActiveFailOpen | null {
  const failing = new Set(
    [...failedAtMs].filter(([name, atMs]) => held.has(name) || atMs >= sinceMs).map(([name]) => name),
  );
  if (failing.size === 0) return null;
  if (reachesShare(failing.size, up.size, share)) return { sinceMs, held: failing, belowShareSinceMs: null };
  const belowSinceMs = belowShareSinceMs ?? nowMs;
  return nowMs - belowSinceMs >= settleMs ? null : { sinceMs, held: failing, belowShareSinceMs: belowSinceMs };
}

function reachesShare(failing: number, up: number, share: number): boolean {
  return failing >= share * (failing + up) - 1e-9;
}
