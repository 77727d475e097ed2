import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { internetChecksum } from '../../../src/agent/wire/checksum.ts';
import {
  encodeDadSolicitation,
  encodeNeighbourAdvertisement,
  parseNeighbourAdvertisement,
} from '../../../src/agent/wire/ndp.ts';
import { type Address, addressFromBytes } from '../../../src/model/address.ts';
import golden from '../../golden/vrrp.json' with { type: 'json' };

const MAC = Uint8Array.from([2, 0, 0, 0, 0, 1]);

describe('an unsolicited neighbour advertisement', () => {
  it('is byte for byte what keepalived sends for the same MAC and address on a host that forwards', () => {
    const frame = Buffer.from(encodeNeighbourAdvertisement(MAC, 'fd09::100' as Address)).toString('hex');
    expect(frame).toBe(golden.announcements['fd09::100']);
  });

  it('has Router and Override set and Solicited not (RFC 9568 section 6.4.1)', () => {
    expect([...encodeNeighbourAdvertisement(MAC, 'fd09::100' as Address).subarray(58, 62)]).toEqual([0xa0, 0, 0, 0]);
  });

  it('rejects a MAC of the wrong length and an IPv4 address', () => {
    expect(() => encodeNeighbourAdvertisement(MAC.subarray(1), 'fd09::100' as Address)).toThrow(RangeError);
    expect(() => encodeNeighbourAdvertisement(MAC, '10.9.0.100' as Address)).toThrow(RangeError);
  });

  it('carries any address and MAC, with a valid checksum', async () => {
    const sixteen = fc.uint8Array({ minLength: 16, maxLength: 16 });
    const six = fc.uint8Array({ minLength: 6, maxLength: 6 });
    await fc.assert(
      fc.property(sixteen, six, (ip, mac) => {
        const frame = encodeNeighbourAdvertisement(mac, addressFromBytes(ip));
        expect(frame.length).toBe(86);
        expect([frame.slice(6, 12), frame.slice(80)]).toEqual([mac, mac]);
        expect([frame.slice(22, 38), frame.slice(62, 78)]).toEqual([ip, ip]);
        const lengthAndProtocol = Uint8Array.from([0, 0, 0, 32, 0, 0, 0, 58]);
        expect(internetChecksum(frame.slice(22, 54), lengthAndProtocol, frame.slice(54))).toBe(0);
      }),
    );
  });
});

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'));
const SIXTEEN = fc.uint8Array({ minLength: 16, maxLength: 16 });
const SIX = fc.uint8Array({ minLength: 6, maxLength: 6 });

describe('a solicitation of duplicate address detection', () => {
  it('goes to the solicited-node group from the unspecified address, without options (RFC 4862 section 5.4.2)', () => {
    // Captured from Linux adding fd09::100 on 02:00:00:00:00:01, with enhanced_dad off.
    const frame = Buffer.from(encodeDadSolicitation(MAC, 'fd09::100' as Address)).toString('hex');
    expect(frame).toBe(
      [
        '3333ff000100 020000000001 86dd 60000000 0018 3a ff',
        '00000000000000000000000000000000 ff0200000000000000000001ff000100',
        '87 00 7b9e 00000000 fd090000000000000000000000000100',
      ]
        .join('')
        .replaceAll(' ', ''),
    );
  });

  it('rejects a MAC of the wrong length and an IPv4 address', () => {
    expect(() => encodeDadSolicitation(MAC.subarray(1), 'fd09::100' as Address)).toThrow(RangeError);
    expect(() => encodeDadSolicitation(MAC, '10.9.0.100' as Address)).toThrow(RangeError);
  });

  it('derives the group from the last three bytes of any address, and has a valid checksum', async () => {
    await fc.assert(
      fc.property(SIXTEEN, SIX, (ip, mac) => {
        const frame = encodeDadSolicitation(mac, addressFromBytes(ip));
        expect([frame.length, frame.slice(62)]).toEqual([78, ip]);
        expect([frame.slice(0, 6), frame.slice(51, 54)]).toEqual([
          Uint8Array.from([0x33, 0x33, 0xff, ...ip.subarray(13)]),
          ip.slice(13),
        ]);
        const lengthAndProtocol = Uint8Array.from([0, 0, 0, 24, 0, 0, 0, 58]);
        expect(internetChecksum(frame.slice(22, 54), lengthAndProtocol, frame.slice(54))).toBe(0);
      }),
    );
  });
});

describe('parsing a neighbour advertisement', () => {
  const TARGET = 'fd090000000000000000000000000100';
  it.each([
    ['reads the MAC', `8800d88aa0000000 ${TARGET} 0201020000000001`, '02:00:00:00:00:01'],
    ['reads the MAC after an unknown option', `8800000020000000 ${TARGET} 0e01000000000000 0201020000000001`, '02:00:00:00:00:01'], // biome-ignore format: a table
    ['accepts a missing MAC', `8800000060000000 ${TARGET}`, null],
    [
      'ignores a link-layer address of another length',
      `8800000060000000 ${TARGET} 0202 0200000000010000000000000000`,
      null,
    ],
  ])('%s', (_what, message, mac) => {
    expect(parseNeighbourAdvertisement(hex(message))).toEqual({ address: 'fd09::100', mac });
  });

  it.each([
    ['empty input', ''],
    ['a solicitation', `8700000000000000 ${TARGET}`],
    ['another code', `8801000000000000 ${TARGET}`],
    ['a truncated target', `8800000000000000 ${TARGET.slice(2)}`],
    ['a multicast target', '8800000000000000 ff020000000000000000000000000001'],
    ['an option of length 0', `8800000000000000 ${TARGET} 0200020000000001`],
    ['an option beyond the end', `8800000000000000 ${TARGET} 0202020000000001`],
    ['a truncated option', `8800000000000000 ${TARGET} 020102000000`],
  ])('rejects %s (RFC 4861 section 7.1.2)', (_what, message) => {
    expect(parseNeighbourAdvertisement(hex(message))).toBeUndefined();
  });

  it('round-trips through the encoder', async () => {
    await fc.assert(
      fc.property(SIXTEEN, SIX, (ip, mac) => {
        fc.pre(ip[0] !== 0xff);
        const address = addressFromBytes(ip);
        const claim = parseNeighbourAdvertisement(encodeNeighbourAdvertisement(mac, address).subarray(54));
        expect(claim).toEqual({
          address,
          mac: Buffer.from(mac)
            .toString('hex', 0, 6)
            .replace(/..(?=.)/g, '$&:'),
        });
      }),
    );
  });

  it('never throws on arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), fc.boolean(), (bytes, isAdvertisement) => {
        const message = isAdvertisement ? Uint8Array.from([136, 0, ...bytes]) : bytes;
        const claim = parseNeighbourAdvertisement(message);
        if (claim !== undefined) expect(message.length).toBeGreaterThanOrEqual(24);
      }),
    );
  });
});
