/**
 * Builds, parses and verifies the HMAC trailer of a signed advertisement (draft-cassen-vrrp-auth-hmac-01, supported by
 * keepalived since 2.4.2).
 *
 * ```
 *  0                   1                   2                   3
 *  0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * |   Type, 1     |    Key ID     |         Reserved, 0           |
 * |                 Seconds since 1970, UTC                       |
 * |   Fraction of a second / 2^16 |          Counter              |
 * |           HMAC-SHA256, the first 16 of 32 bytes               |
 * ```
 * The trailer follows the message. No field announces it, so it is detected by the packet length; padding never
 * reaches 28 bytes. The seconds, fraction and counter form one 64-bit sequence number, which increases with every
 * advertisement from a sender.
 *
 * The HMAC covers a pseudo-header, the message with a zero checksum, and the trailer with a zero HMAC. It is therefore
 * the same for every destination, and the kernel can fill in the IPv6 checksum afterwards. The pseudo-header contains
 * the family (4 or 6), version, VRID, a zero byte, and the source address padded with zeros to 16 bytes. The VRRP
 * checksum includes the trailer over IPv6, but not over IPv4 (vrrp.ts).
 */
import { type Address, addressToBytes, type Family, getFamily } from '../../model/address.ts';

export const TRAILER_BYTES = 28;

const TYPE_HMAC_SHA256 = 1;
const MAC_OFFSET = 12;
const MAC_BYTES = 16;
const PSEUDO_HEADER_BYTES = 20;
const CHECKSUM_OFFSET = 6;

/**
 * A function that computes HMAC-SHA256 (RFC 2104, 32 bytes). Callers supply this function, because the code in this
 * folder does not import Node modules.
 */
export type HmacSha256 = (key: Uint8Array, bytes: Uint8Array) => Uint8Array;

export interface Trailer {
  /** The key ID. A valid sender uses 1 to 255. */
  readonly keyId: number;
  /** The 64-bit sequence number. It consists of the seconds since 1970, the fraction of a second, and a counter. */
  readonly sequence: bigint;
  /** The first 16 bytes of the HMAC. */
  readonly mac: Uint8Array;
}

/** The inputs for signing a message. */
export interface Signing {
  readonly source: Address;
  readonly keyId: number;
  readonly key: Uint8Array;
  readonly sequence: bigint;
}

/**
 * Splits a received payload into message and trailer. There is a trailer if exactly 28 bytes follow the length declared
 * in the header.
 */
export function splitTrailer(
  payload: Uint8Array,
  family: Family,
): { readonly message: Uint8Array; readonly trailer: Uint8Array | null } {
  const length = payload.length - TRAILER_BYTES;
  if (length < 8 || length !== getDeclaredLength(payload, family)) return { message: payload, trailer: null };
  return { message: payload.subarray(0, length), trailer: payload.subarray(length) };
}

/**
 * Computes the message length from the header, as vrrp.ts does: 8 header bytes, the addresses and, in version 2, the
 * authentication data.
 */
function getDeclaredLength(payload: Uint8Array, family: Family): number {
  const [first = 0, , , count = 0] = payload;
  return 8 + count * (family === 4 ? 4 : 16) + (first >> 4 === 2 ? 8 : 0);
}

/** Builds the trailer for `message`. It does not matter whether the message's checksum is already filled in. */
export function buildTrailer(message: Uint8Array, signing: Signing, hmac: HmacSha256): Uint8Array {
  const bytes = new Uint8Array(TRAILER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, TYPE_HMAC_SHA256);
  view.setUint8(1, signing.keyId);
  view.setBigUint64(4, signing.sequence);
  bytes.set(computeMac(message, bytes, signing.source, signing.key, hmac), MAC_OFFSET);
  return bytes;
}

/** Parses a trailer. Returns undefined if the length or type is wrong or the reserved field is not zero. */
export function parseTrailer(bytes: Uint8Array): Trailer | undefined {
  if (bytes.length !== TRAILER_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (view.getUint8(0) !== TYPE_HMAC_SHA256 || view.getUint16(2) !== 0) return undefined;
  return { keyId: view.getUint8(1), sequence: view.getBigUint64(4), mac: bytes.slice(MAC_OFFSET) };
}

/** Whether `trailer` is a valid signature of `message` with `key`. The comparison takes constant time. */
export function isSignedBy(
  key: Uint8Array,
  {
    message,
    trailer,
    source,
  }: { readonly message: Uint8Array; readonly trailer: Uint8Array; readonly source: Address },
  hmac: HmacSha256,
): boolean {
  const expected = computeMac(message, trailer, source, key, hmac);
  let difference = 0;
  for (const [index, byte] of expected.entries()) difference |= byte ^ (trailer[MAC_OFFSET + index] ?? 0);
  return difference === 0;
}

function computeMac(
  message: Uint8Array,
  trailer: Uint8Array,
  source: Address,
  key: Uint8Array,
  hmac: HmacSha256,
): Uint8Array {
  const bytes = new Uint8Array(PSEUDO_HEADER_BYTES + message.length + TRAILER_BYTES);
  bytes.set([getFamily(source), (message[0] ?? 0) >> 4, message[1] ?? 0, 0, ...addressToBytes(source)]);
  bytes.set(message, PSEUDO_HEADER_BYTES);
  bytes.fill(0, PSEUDO_HEADER_BYTES + CHECKSUM_OFFSET, PSEUDO_HEADER_BYTES + CHECKSUM_OFFSET + 2);
  bytes.set(trailer.subarray(0, MAC_OFFSET), PSEUDO_HEADER_BYTES + message.length);
  return hmac(key, bytes).subarray(0, MAC_BYTES);
}
