/**
 * The clock for the timestamps in signed advertisements. Timestamps must always increase, or receivers drop the
 * advertisements as replays. Timestamps must also stay close to the wall clock, or receivers drop the advertisements as
 * stale.
 *
 * A wall clock can be stepped, so this clock follows the monotonic clock, which all processes of one boot share. It
 * approaches the wall clock gradually, so that receivers can follow (replay-protection.ts). When it is behind, it jumps
 * forward by up to a quarter of the accepted time window per advertisement. When it is ahead, it runs at half speed.
 * Does no I/O.
 */
import { aheadMs, incrementSequence, isAfter, sequenceAt } from './hmac-sequence.ts';

/**
 * After this long without sending a signed advertisement, the timestamps restart from the wall clock. The jump is safe
 * because receivers no longer rely on the earlier timestamps by then.
 */
const IDLE_RESET_MS = 60_000;
/**
 * If the clock for advertisement timestamps is ahead of the wall clock by more than this, it is set back at once. A
 * smaller lead is corrected by slowing the clock down. This limit applies only if lvsctl manages all peers.
 */
export const MAX_SLEW_MS = 86_400_000;

export interface SigningClock {
  /** Signing time (epoch ms) minus CLOCK_MONOTONIC ms. */
  readonly offsetMs: number;
  /** When the clock was last read (CLOCK_MONOTONIC ms). */
  readonly atMs: number;
  /** The last sequence number issued, or null if a previous process issued it. */
  readonly last: bigint | null;
}

export interface ClockReading {
  /** The current CLOCK_MONOTONIC time in ms. */
  readonly nowMs: number;
  /** The current wall-clock time in epoch ms. */
  readonly wallMs: number;
}

/**
 * Returns the timestamp-based sequence number for the next signed advertisement, and the updated clock for these
 * timestamps.
 * @param allPeersManaged - whether all receivers are lvsctl directors. Other receivers, such as keepalived, drop
 * timestamps more than `windowMs` in the future. If there are any, a clock that is so far ahead is set back at once.
 */
export function nextSequence(
  clock: SigningClock | undefined,
  { nowMs, wallMs }: ClockReading,
  windowMs: number,
  allPeersManaged: boolean,
): { readonly clock: SigningClock; readonly sequence: bigint } {
  const offsetMs = adjustOffset(clock, { nowMs, wallMs }, windowMs, allPeersManaged);
  const timeMs = nowMs + offsetMs;
  const stamp = sequenceAt(timeMs);
  const last = clock?.last ?? null;
  // Normally the sequence number must exceed the last one. The exception is a clock that was set far back: the last
  // number then lies so far in the future that receivers would reject it.
  const canUseTimestamp = last === null || isAfter(stamp, last) || aheadMs(last, timeMs) > windowMs;
  const sequence = canUseTimestamp ? stamp : incrementSequence(last);
  return { clock: { offsetMs, atMs: nowMs, last: sequence }, sequence };
}

function adjustOffset(
  clock: SigningClock | undefined,
  { nowMs, wallMs }: ClockReading,
  windowMs: number,
  allPeersManaged: boolean,
): number {
  const wallOffsetMs = wallMs - nowMs;
  if (clock === undefined || nowMs < clock.atMs || nowMs - clock.atMs > IDLE_RESET_MS) return wallOffsetMs;
  const behindMs = wallOffsetMs - clock.offsetMs;
  if (behindMs >= 0) return clock.offsetMs + Math.min(behindMs, windowMs / 4);
  if (-behindMs > (allPeersManaged ? MAX_SLEW_MS : windowMs)) return wallOffsetMs;
  return clock.offsetMs - Math.min(-behindMs, (nowMs - clock.atMs) / 2);
}
