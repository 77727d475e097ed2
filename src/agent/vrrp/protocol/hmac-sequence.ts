/**
 * Sequence numbers of signed advertisements. The upper 48 bits are the time since 1970 in units of 1/65536 s. The lower
 * 16 bits count advertisements within one unit. The value wraps in 2106, so comparisons use serial number arithmetic
 * (RFC 1982). Does no I/O.
 */

const TICKS_PER_MS = 65.536;

export function sequenceAt(epochMs: number): bigint {
  return BigInt.asUintN(64, BigInt(Math.floor(epochMs * TICKS_PER_MS)) << 16n);
}

export function incrementSequence(sequence: bigint): bigint {
  return BigInt.asUintN(64, sequence + 1n);
}

export function isAfter(sequence: bigint, other: bigint): boolean {
  return BigInt.asIntN(64, sequence - other) > 0n;
}

/** Returns how far the sequence number's time is ahead of `epochMs` (negative if behind). */
export function aheadMs(sequence: bigint, epochMs: number): number {
  return Number(BigInt.asIntN(48, (sequence - sequenceAt(epochMs)) >> 16n)) / TICKS_PER_MS;
}
