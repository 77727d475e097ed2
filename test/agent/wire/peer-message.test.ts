import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../src/agent/wire/byte-cursor.ts';
import {
  decodePeerMessage,
  encodeEntry,
  encodePeerMessage,
  type PeerOverrideEntry,
  type PeerSyncMessage,
} from '../../../src/agent/wire/peer-message.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'));

const drain: PeerOverrideEntry = {
  realserver: 'web1',
  service: null,
  weight: 0,
  owner: 'ann',
  reason: 'é',
  since: 256,
  until: null,
};
const message: PeerSyncMessage = {
  cluster: 'shop',
  director: 'lb1',
  startedAt: 1,
  counter: 2,
  sentAt: 0x0100_0000_0000,
  generation: 7,
  hash: 'f0',
  digest: 'd1',
  masters: ['10.0.0.1'],
  degradedVips: null,
  entries: [drain, { ...drain, service: 'http', weight: null, reason: null, until: 512 }],
};
/** The expected bytes, derived from the layout in peer-message.ts without using the encoder. */
const WRITTEN = `4c565358 01 01 0002
  0000000000000001 0000000000000002 0000010000000000 0000000000000007
  0004 73686f70  0003 6c6231  0002 6630  0002 6431  0008 31302e302e302e31
  06 0000000000000100 0000000000000000 00000000 0004 77656231 0000 0003 616e6e 0002 c3a9
  09 0000000000000100 0000000000000200 00000000 0004 77656231 0004 68747470 0003 616e6e 0000`;

describe('a peer sync message', () => {
  it('is encoded in the documented layout', () => {
    expect(hex(encodePeerMessage(message))).toBe(hex(fromHex(WRITTEN)));
  });

  it.each([255, 256, 2000])('carries %i virtual routers in each list', (count) => {
    const vips = Array.from({ length: count }, (_, index) => `2001:db8:0:1::${index.toString(16)}`).sort();
    const large = { ...message, masters: vips, degradedVips: vips, relayedVips: vips };
    const bytes = encodePeerMessage(large);
    expect(decodePeerMessage(bytes)).toEqual(large);
    expect([bytes[5], bytes.length < 24_000]).toEqual([255, true]);
  });

  it('is decoded even if a newer release appends data', () => {
    expect(decodePeerMessage(fromHex(WRITTEN))).toEqual(message);
    expect(decodePeerMessage(fromHex(`${WRITTEN} 0badcafe`))).toEqual(message);
  });

  it('carries the routers with degraded reachability, also after unknown parts', () => {
    const degradedPart = `01 000a 0008 31302e302e302e31`;
    const degradedVips = ['10.0.0.1'];
    expect(hex(encodePeerMessage({ ...message, degradedVips }))).toBe(hex(fromHex(WRITTEN + degradedPart)));
    expect(decodePeerMessage(fromHex(`${WRITTEN} f7 0002 ffff ${degradedPart} f9 0001 00`))).toEqual({
      ...message,
      degradedVips,
    });
    expect(decodePeerMessage(encodePeerMessage({ ...message, degradedVips: [] })).degradedVips).toEqual([]);
    expect(() => decodePeerMessage(fromHex(`${WRITTEN} 01 0003 0008 31`))).toThrow(MalformedError);
  });

  it.each([
    ['empty input', ''],
    ['another protocol', WRITTEN.replace('4c565358', '4c565359')],
    ['a later version', WRITTEN.replace(' 01 01 ', ' 02 01 ')],
    ['an entry count that is too high', WRITTEN.replace('0002\n', '0003\n')],
    ['a string that overruns the message', WRITTEN.replace('0003 616e6e 0000', '0003 616e6e 0001')],
    ['a number beyond 2^53', WRITTEN.replace('0000000000000007', '8000000000000007')],
    ['a string that is not UTF-8', WRITTEN.replace('c3a9', 'c3c3')],
  ])('rejects %s', (_what, text) => {
    expect(() => decodePeerMessage(fromHex(text))).toThrow(MalformedError);
  });

  it('rejects a string that is too long to encode', () => {
    expect(() => encodeEntry({ ...drain, owner: 'x'.repeat(65_536) })).toThrow(RangeError);
  });

  const anyInteger = fc.maxSafeNat();
  const text = fc.string({ unit: 'binary', maxLength: 20 });
  const entry = fc.record({
    realserver: text,
    service: fc.option(text),
    weight: fc.option(fc.nat(2 ** 31 - 1)),
    owner: text,
    reason: fc.option(text),
    since: anyInteger,
    until: fc.option(anyInteger),
  });
  const standing = fc.record({
    vip: fc.constantFrom('10.0.0.1', 'instance a'),
    failing: fc.integer({ min: 1, max: 1_000_000 }),
    empty: fc.nat(),
    isUnready: fc.boolean(),
    isUnproven: fc.boolean(),
    isLeaving: fc.boolean(),
    isResting: fc.boolean(),
  });
  const any: fc.Arbitrary<PeerSyncMessage> = fc.record({
    cluster: text,
    director: text,
    startedAt: anyInteger,
    counter: anyInteger,
    sentAt: anyInteger,
    generation: anyInteger,
    hash: text,
    digest: text,
    masters: fc.array(text, { maxLength: 3 }),
    degradedVips: fc.option(fc.array(text, { maxLength: 3 })),
    entries: fc.array(entry, { maxLength: 4 }),
    standings: fc.array(standing, { maxLength: 1 }),
  });

  it('round-trips any message', async () => {
    await fc.assert(
      fc.property(any, (item) => {
        expect(decodePeerMessage(encodePeerMessage(item))).toEqual(item);
      }),
    );
  });

  it('throws only MalformedError for truncated or random input', async () => {
    const tryDecode = (bytes: Uint8Array): void => {
      try {
        decodePeerMessage(bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(MalformedError);
      }
    };
    const encoded = encodePeerMessage(message);
    for (let length = 0; length < encoded.length; length++) {
      expect(() => decodePeerMessage(encoded.subarray(0, length))).toThrow(MalformedError);
    }
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), tryDecode), { numRuns: 5_000 });
    await fc.assert(
      fc.property(any, fc.nat(), fc.nat(255), (item, at, value) => {
        const bytes = encodePeerMessage(item);
        bytes[at % bytes.length] = value;
        tryDecode(bytes);
      }),
      { numRuns: 5_000 },
    );
  });
});
