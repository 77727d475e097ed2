/**
 * Verifies the HMAC and the freshness of an advertisement (draft-cassen-vrrp-auth-hmac-01). Unlike keepalived, this
 * module checks the signature before the timestamp. It can therefore distinguish a director with a wrong clock from a
 * sender without the key. Does no I/O.
 */

import type { Address } from '../../../model/address.ts';
import type { HmacKey } from '../../../model/config/hmac-key.ts';
import { type HmacSha256, isSignedBy, parseTrailer } from '../../wire/vrrp-hmac.ts';
import type { ClockReading } from './hmac-signing-clock.ts';
import { type ClockTolerance, checkFreshness, type Freshness, type SenderState } from './replay-protection.ts';

export type HmacDropReason =
  'hmac-missing' | 'hmac-malformed' | 'hmac-unknown-key' | 'hmac-wrong' | 'hmac-stale' | 'hmac-replayed';

/** The keys and modes that an instance accepts, and its replay protection state. */
export interface HmacPolicy {
  /** The accepted keys, with the configured key first. Keys with the same ID are tried in order. */
  readonly keys: readonly HmacKey[];
  readonly unsigned: 'accept' | 'reject';
  readonly tolerance: ClockTolerance;
  readonly senders: ReadonlyMap<Address, SenderState>;
}

export interface SignedMessage {
  readonly message: Uint8Array;
  readonly trailer: Uint8Array | null;
  readonly source: Address;
}

export type Authenticity =
  | {
      readonly authentic: true;
      /** The key that signed the advertisement, or null if it is unsigned. */
      readonly key: HmacKey | null;
      readonly sender: SenderState | undefined;
      readonly notes: readonly string[];
    }
  | {
      readonly authentic: false;
      readonly reason: HmacDropReason;
      /**
       * True if the packet, although rejected, proves that a sender with the key is alive. In that case a BACKUP must
       * not take over.
       */
      readonly isAlive: boolean;
      readonly sender: SenderState | undefined;
    };

export function verifyHmac(
  signed: SignedMessage,
  policy: HmacPolicy,
  moment: ClockReading,
  hmac: HmacSha256,
): Authenticity {
  const { trailer, message, source } = signed;
  if (trailer === null) {
    if (policy.unsigned === 'reject') return reject('hmac-missing');
    return { authentic: true, key: null, sender: undefined, notes: [] };
  }
  const parsed = parseTrailer(trailer);
  if (parsed === undefined) return reject('hmac-malformed');
  const candidates = policy.keys.filter(({ id }) => id === parsed.keyId);
  if (candidates.length === 0) return reject('hmac-unknown-key');
  const key = candidates.find(({ bytes }) => isSignedBy(bytes, { message, trailer, source }, hmac));
  if (key === undefined) return reject('hmac-wrong');
  const freshness = checkFreshness(policy.senders.get(source), parsed.sequence, moment, policy.tolerance);
  if (!freshness.fresh) {
    const { reason, isAlive, sender } = freshness;
    return { authentic: false, reason, isAlive, sender };
  }
  return { authentic: true, key, sender: freshness.sender, notes: listClockSkewWarnings(freshness, policy.tolerance) };
}

function reject(reason: HmacDropReason): Authenticity {
  return { authentic: false, reason, isAlive: false, sender: undefined };
}

/** Warns at half the tolerated clock skew, before packets start to be dropped. */
function listClockSkewWarnings(
  { aheadMs }: Extract<Freshness, { fresh: true }>,
  { windowMs }: ClockTolerance,
): string[] {
  if (Math.abs(aheadMs) <= windowMs / 2) return [];
  const how = aheadMs > 0 ? 'ahead of' : 'behind';
  return [`the peer's clock is more than ${windowMs / 2000} s ${how} the local clock: synchronize the clocks (NTP)`];
}
