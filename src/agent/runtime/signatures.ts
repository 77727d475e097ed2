/** Signs and verifies datagrams with a 32-byte HMAC-SHA256 trailer (RFC 2104). */
import { createHash, createHmac, createSecretKey, timingSafeEqual } from 'node:crypto';
import { memoize } from '../../model/memoize.ts';

const SIGNATURE_BYTES = 32;

export function signDatagram(bytes: Uint8Array, key: Uint8Array): Uint8Array {
  return Buffer.concat([bytes, computeSignature(bytes, key)]);
}

/** Returns the payload, or undefined if no key matches the signature. The comparison runs in constant time. */
export function verifyDatagram(datagram: Uint8Array, keys: readonly Uint8Array[]): Uint8Array | undefined {
  if (datagram.length < SIGNATURE_BYTES) return undefined;
  const bytes = datagram.subarray(0, -SIGNATURE_BYTES);
  const signature = datagram.subarray(-SIGNATURE_BYTES);
  return keys.some((key) => timingSafeEqual(computeSignature(bytes, key), signature)) ? bytes : undefined;
}

/** Node takes several times as long for an HMAC if it gets the key as bytes. */
const toKeyObject = memoize((key: Uint8Array) => createSecretKey(key));

export function computeSignature(bytes: Uint8Array | string, key: Uint8Array): Buffer {
  return createHmac('sha256', toKeyObject(key)).update(bytes).digest();
}

/** Returns the SHA-256 hash of the text, in hex. */
export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** Returns the hash by which directors compare a list. 32 hex digits rule out an accidental collision. */
export function toListDigest(text: string): string {
  return sha256(text).slice(0, 32);
}
