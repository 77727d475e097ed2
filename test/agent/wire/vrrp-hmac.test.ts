import { createHmac } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Advertisement, encodeAdvertisement, parseAdvertisement } from '../../../src/agent/wire/vrrp.ts';
import {
  buildTrailer,
  type HmacSha256,
  isSignedBy,
  parseTrailer,
  splitTrailer,
  TRAILER_BYTES,
} from '../../../src/agent/wire/vrrp-hmac.ts';
import { type Address, getFamily } from '../../../src/model/address.ts';
import golden from '../../golden/vrrp-hmac.json' with { type: 'json' };

const hmac: HmacSha256 = (key, bytes) => createHmac('sha256', key).update(bytes).digest();
const fromHex = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));

type Vector = (typeof golden.vectors)[number];

const toAdvertisement = ({ version, vrid, priority, addresses, interval }: Vector): Advertisement => ({
  version: version as 2 | 3,
  vrid,
  priority,
  addresses: addresses as Address[],
  advertIntervalMs: version === 2 ? interval * 1000 : interval * 10,
  authentication: version === 2 ? { type: 0, data: '' } : null,
});
const toEndpoints = (item: Vector) => ({ source: item.source as Address, destination: item.destination as Address });
const toSequence = ({ seconds, fraction, counter }: Vector): bigint =>
  (BigInt(seconds) << 32n) | (BigInt(fraction) << 16n) | BigInt(counter);

/** Splits a payload into message and trailer, as a receiver does. */
function split(payload: Uint8Array, source: Address): { message: Uint8Array; trailer: Uint8Array } {
  const { message, trailer } = splitTrailer(payload, getFamily(source));
  if (trailer === null) throw new Error('no trailer');
  return { message, trailer };
}

const signedBy = (key: string, hex: string, source: string): boolean =>
  isSignedBy(fromHex(key), { ...split(fromHex(hex), source as Address), source: source as Address }, hmac);

describe('signed advertisements from an independent implementation', () => {
  it('cover every form, including the two examples in the draft', () => {
    const names = golden.vectors.map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining(['draft, IPv4', 'draft, IPv6', 'version 2', 'passphrase']));
  });

  it.each(golden.vectors)('$name matches the encoder output', (item) => {
    const source = item.source as Address;
    const signing = { source, keyId: item.keyId, key: fromHex(item.key), sequence: toSequence(item) };
    const bytes = encodeAdvertisement(toAdvertisement(item), item.checksum as 'plain', toEndpoints(item), (message) =>
      buildTrailer(message, signing, hmac),
    );
    expect(Buffer.from(bytes).toString('hex')).toBe(item.hex);
  });

  it.each(golden.vectors)('$name is parsed and authenticated', (item) => {
    const { message, trailer } = split(fromHex(item.hex), item.source as Address);
    expect(parseAdvertisement(message, toEndpoints(item), trailer)).toEqual({
      ok: true,
      advertisement: toAdvertisement(item),
      checksum: item.version === 2 ? 'plain' : item.checksum,
    });
    expect(parseTrailer(trailer)).toMatchObject({ keyId: item.keyId, sequence: toSequence(item) });
    expect(signedBy(item.key, item.hex, item.source)).toBe(true);
  });

  it.each(golden.vectors)('$name fails authentication with another key, another source or a flipped bit', (item) => {
    expect(signedBy(`${item.key.slice(0, -2)}00`, item.hex, item.source)).toBe(false);
    expect(signedBy(item.key, item.hex, item.source.replace(/10$/, '20'))).toBe(false);
    const good = fromHex(item.hex);
    for (let bit = 0; bit < good.length * 8; bit++) {
      // Skip the address count, which locates the trailer, and the checksum, which is not signed.
      if (bit >> 3 === 3 || bit >> 3 === 6 || bit >> 3 === 7) continue;
      const bytes = good.slice();
      bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      const { message, trailer } = splitTrailer(bytes, getFamily(item.source as Address));
      const isAccepted =
        trailer !== null && isSignedBy(fromHex(item.key), { message, trailer, source: item.source as Address }, hmac);
      expect(isAccepted, `bit ${bit}`).toBe(false);
    }
  });
});

describe('a trailer', () => {
  const good = '010100006800000080000000' + '1b84bc4e8e43892dc6d98448f8ee2265';

  it.each([
    ['empty', ''],
    ['a byte short', good.slice(2)],
    ['a byte long', `${good}00`],
    ['of another type', `02${good.slice(2)}`],
    ['of type 0', `00${good.slice(2)}`],
    ['non-zero in its reserved field', `01010001${good.slice(8)}`],
    ['non-zero in the first reserved byte', `01018000${good.slice(8)}`],
  ])('is rejected if it is %s', (_name, hex) => {
    expect(parseTrailer(fromHex(good))).toBeDefined();
    expect(parseTrailer(fromHex(hex))).toBeUndefined();
  });

  it('is located only by the length declared in the message', () => {
    const payload = fromHex(golden.vectors[0]?.hex ?? '');
    expect(splitTrailer(payload, 4).trailer).toEqual(fromHex(good));
    for (let length = 0; length < payload.length; length++)
      expect(splitTrailer(payload.subarray(0, length), 4).trailer).toBeNull();
    expect(splitTrailer(Uint8Array.from([...payload, 0]), 4).trailer).toBeNull();
    expect(splitTrailer(payload, 6).trailer).toBeNull();
    // Seven extra IPv4 addresses are as long as a trailer.
    const eight = encodeAdvertisement(
      { ...toAdvertisement(golden.vectors[0]!), addresses: Array.from({ length: 8 }, () => '192.0.2.1' as Address) },
      'plain',
      toEndpoints(golden.vectors[0]!),
    );
    expect(splitTrailer(eight, 4)).toEqual({ message: eight, trailer: null });
  });

  it('random bytes never throw', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 96 }), fc.constantFrom(4 as const, 6 as const), (bytes, family) => {
        const { message, trailer } = splitTrailer(bytes, family);
        expect(message.length + (trailer?.length ?? 0)).toBe(bytes.length);
        parseTrailer(trailer ?? bytes);
      }),
      { numRuns: 20_000 },
    );
  });

  it('verifies with the signing key and no other, for any message, key and sequence', async () => {
    const key = fc.uint8Array({ minLength: 32, maxLength: 64 });
    const address = fc.constantFrom('10.9.0.1' as Address, 'fe80::1' as Address);
    await fc.assert(
      fc.property(
        fc.uint8Array({ minLength: 8, maxLength: 64 }),
        fc.integer({ min: 1, max: 255 }),
        fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
        key,
        key,
        address,
        (message, keyId, sequence, own, other, source) => {
          const trailer = buildTrailer(message, { source, keyId, key: own, sequence }, hmac);
          expect(trailer.length).toBe(TRAILER_BYTES);
          expect(parseTrailer(trailer)).toEqual({ keyId, sequence, mac: trailer.slice(12) });
          expect(isSignedBy(own, { message, trailer, source }, hmac)).toBe(true);
          const isSame = Buffer.compare(own, other) === 0;
          expect(isSignedBy(other, { message, trailer, source }, hmac)).toBe(isSame);
        },
      ),
    );
  });
});
