/**
 * Replay protection for signed advertisements. A packet is accepted only if its sequence number is higher than the
 * sender's last one, unless the sender has corrected a clock that was far ahead. The first packet of a sender is
 * checked against the local wall clock. After that, the sender's time is also tracked with the monotonic clock, so that
 * a wall-clock step on either side does not cause a live MASTER's packets to be dropped. Does no I/O.
 */
import { aheadMs, isAfter, sequenceAt } from './hmac-sequence.ts';
import { type ClockReading, MAX_SLEW_MS } from './hmac-signing-clock.ts';

export interface SenderState {
  /** Sequence number of the last accepted advertisement, or null if there is none. */
  readonly lastSequence: bigint | null;
  /** The sender's time minus the local monotonic time when the last advertisement was accepted, in ms. */
  readonly offsetMs: number;
  /** When the last accepted advertisement was received (CLOCK_MONOTONIC ms). */
  readonly receivedMs: number;
  /** Sequence number of the last advertisement that was outside the time window, if any. */
  readonly lastStaleSequence: bigint | null;
}

export interface ClockTolerance {
  /** Maximum difference between the sender's time and ours. */
  readonly windowMs: number;
  readonly intervalMs: number;
  /**
   * How far ahead of the local wall clock a sender's timestamps must have been before they may jump back. Any smaller
   * jump back counts as a replay. See {@link getSetBackThresholdMs}.
   */
  readonly setBackMs: number;
}

/**
 * Returns how far ahead of the local clock a sender's advertisement timestamps must have been before they may jump
 * back. Any other jump back counts as a replay.
 *
 * lvsctl directors set their timestamps back only by a day or more (hmac-signing-clock.ts), so their threshold is half
 * a day. An attacker therefore cannot replay packets of a director whose clock was only slightly ahead. keepalived sets
 * its timestamps back as soon as they exceed the tolerated clock skew (`windowMs`), so that is the threshold with
 * keepalived peers.
 * @param allPeersManaged - whether lvsctl manages all senders
 */
export function getSetBackThresholdMs(allPeersManaged: boolean, windowMs: number): number {
  return allPeersManaged ? MAX_SLEW_MS / 2 : windowMs;
}

export type Freshness =
  | {
      readonly fresh: true;
      readonly sender: SenderState;
      /** The sender's time minus our wall clock. */
      readonly aheadMs: number;
    }
  | {
      readonly fresh: false;
      readonly reason: 'hmac-stale' | 'hmac-replayed';
      /** True if the sequence number is new, so a sender with the key is alive even though its clock is wrong. */
      readonly isAlive: boolean;
      readonly sender: SenderState | undefined;
    };

/**
 * Checks that an advertisement is recent and is not a replay.
 * @param sequence - the sequence number of the advertisement, whose signature must already be verified
 */
export function checkFreshness(
  sender: SenderState | undefined,
  sequence: bigint,
  moment: ClockReading,
  tolerance: ClockTolerance,
): Freshness {
  const { nowMs, wallMs } = moment;
  const isWithin = (candidate: bigint, epochMs: number): boolean =>
    Math.abs(aheadMs(candidate, epochMs)) <= tolerance.windowMs;
  const mark = sender?.lastSequence ?? null;
  const isNew = mark === null || isAfter(sequence, mark);
  const isExpected = sender !== undefined && mark !== null && isWithin(sequence, nowMs + sender.offsetMs);
  const isNow = isWithin(sequence, wallMs);
  const isAccepted = isNew ? isNow || isExpected : isNow && wasSetBack(sender, moment, tolerance);
  if (isAccepted)
    return { fresh: true, sender: createSenderState(sequence, moment), aheadMs: aheadMs(sequence, wallMs) };
  if (!isNew) return { fresh: false, reason: 'hmac-replayed', isAlive: false, sender };
  const isAlive =
    sender?.lastStaleSequence === undefined ||
    sender.lastStaleSequence === null ||
    isAfter(sequence, sender.lastStaleSequence);
  const known = sender ?? { lastSequence: null, offsetMs: 0, receivedMs: nowMs, lastStaleSequence: null };
  return {
    fresh: false,
    reason: 'hmac-stale',
    isAlive,
    sender: isAlive ? { ...known, lastStaleSequence: sequence } : known,
  };
}

/**
 * Restores a sender's replay protection state after a restart of the VRRP process. Advertisements with timestamps from
 * before `atMs` are then rejected.
 * @param atMs - when the state was saved (CLOCK_MONOTONIC ms)
 */
export function restoreSenderState(offsetMs: number, atMs: number): SenderState {
  return { lastSequence: sequenceAt(atMs + offsetMs), offsetMs, receivedMs: atMs, lastStaleSequence: null };
}

/**
 * Whether the sender's clock was far ahead and has been corrected (see hmac-signing-clock.ts; keepalived does this
 * since 2.4.3). Two conditions must be met: the last accepted timestamp is far in the future, and no packet has been
 * accepted for 1.5 advertisement intervals.
 */
function wasSetBack(
  sender: SenderState | undefined,
  { nowMs, wallMs }: ClockReading,
  tolerance: ClockTolerance,
): boolean {
  if (sender === undefined || sender.lastSequence === null) return false;
  const isFar = aheadMs(sender.lastSequence, wallMs) > tolerance.setBackMs;
  return isFar && nowMs - sender.receivedMs >= 1.5 * tolerance.intervalMs;
}

function createSenderState(sequence: bigint, { nowMs, wallMs }: ClockReading): SenderState {
  return {
    lastSequence: sequence,
    offsetMs: wallMs + aheadMs(sequence, wallMs) - nowMs,
    receivedMs: nowMs,
    lastStaleSequence: null,
  };
}
