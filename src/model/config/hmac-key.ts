/**
 * Parses the shared key for signed VRRP advertisements. The format is that of `key` in keepalived.conf. A key is either
 * a passphrase or `hex:` followed by hex digits. The hex form may start with the key ID, as in `2 hex:00…`.
 */
import { matching } from './field-schemas.ts';

export interface HmacKey {
  /**
   * The key ID, from 1 to 255. Every advertisement contains this ID, so that the receiver knows which key to use for
   * verification.
   */
  readonly id: number;
  readonly bytes: Uint8Array;
}

/**
 * The length limits of the HMAC key, which are the same as in keepalived. A quantum computer would halve the effective
 * key length, so the minimum of 256 bits still leaves 128 bits of security.
 */
const [MIN_KEY_BYTES, MAX_KEY_BYTES] = [32, 64] as const;

const HEX = /^(?:(\d{1,3})[ \t]+)?hex:([0-9a-f]*)$/i;

/** The description of the valid key formats that error messages use. */
export const HMAC_KEY_FORMAT =
  'a key of 32 to 64 bytes: a passphrase, or hex:DIGITS, or ID hex:DIGITS with a key ID from 1 to 255';

/**
 * Parses an HMAC key.
 * @returns the key, or a description of the problem. The description completes the sentence "the key …" and never
 * reveals the key.
 */
export function parseHmacKey(text: string): HmacKey | { readonly problem: string } {
  const [, number, digits] = HEX.exec(text.trim()) ?? [];
  if (digits !== undefined && digits.length % 2 === 1) return { problem: 'has an odd number of hex digits' };
  const bytes = digits === undefined ? new TextEncoder().encode(text) : decodeHex(digits);
  if (bytes.length < MIN_KEY_BYTES || bytes.length > MAX_KEY_BYTES) return { problem: `is ${bytes.length} bytes long` };
  const id = number === undefined ? deriveKeyId(bytes) : Number(number);
  if (id < 1 || id > 255) return { problem: `has the invalid ID ${id}` };
  return { id, bytes };
}

function decodeHex(digits: string): Uint8Array {
  return Uint8Array.from(digits.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));
}

/**
 * Derives a key ID from 1 to 255 from the key's FNV-1a hash (draft-eastlake-fnv). A changed key then almost always has
 * a different ID, so the user does not have to assign one.
 */
function deriveKeyId(bytes: Uint8Array): number {
  let hash = 0x811c_9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x0100_0193);
  return 1 + ((hash >>> 0) % 255);
}

/**
 * Returns how far the timestamp in a VRRP advertisement may differ from the receiver's clock. Advertisements have a
 * timestamp only with HMAC signing, an extension to VRRP, where it prevents replay attacks. The limit is three
 * advertisement intervals, but at least 5 s, like keepalived's `time_window`.
 */
export function getHmacWindowMs(advertIntervalMs: number): number {
  return Math.max(3 * advertIntervalMs, 5_000);
}

export const hmacKeySchema = matching((value) => !('problem' in parseHmacKey(value)), HMAC_KEY_FORMAT);
