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
 * The signing clock is reset to the wall clock after this long without an advertisement, because by then no receiver is
 * tracking the signing clock.
 */
const IDLE_RESET_MS = 60_000;
/** If the signing clock is ahead of the wall clock by more than this, it is stepped back instead of slowed down. */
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
 * Returns the sequence number for the next advertisement, and the updated signing clock.
 * @param allPeersManaged - whether all receivers are directors that lvsctl manages. If they are not (for example with
 * keepalived), a clock that is ahead by more than the accepted time window is stepped back immediately.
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
  // After the clock was stepped far back, the last sequence number is outside every receiver's time window, so do not
  // continue counting from that number.
  const grows = last === null || isAfter(stamp, last) || aheadMs(last, timeMs) > windowMs;
  const sequence = grows ? stamp : incrementSequence(last);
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
