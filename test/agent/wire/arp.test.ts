import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeArpProbe, encodeGratuitousArp, parseArpSender } from '../../../src/agent/wire/arp.ts';
import { type Address, addressFromBytes } from '../../../src/model/address.ts';
import golden from '../../golden/vrrp.json' with { type: 'json' };

const MAC = Uint8Array.from([2, 0, 0, 0, 0, 1]);

describe('gratuitous ARP', () => {
  it('is byte for byte what keepalived sends for the same MAC and address', () => {
    const frame = Buffer.from(encodeGratuitousArp(MAC, '10.9.0.100' as Address)).toString('hex');
    expect(frame).toBe(golden.announcements['10.9.0.100']);
  });

  it('rejects a MAC of the wrong length and an IPv6 address', () => {
    expect(() => encodeGratuitousArp(MAC.subarray(1), '10.9.0.100' as Address)).toThrow(RangeError);
    expect(() => encodeGratuitousArp(MAC, '2001:db8::1' as Address)).toThrow(RangeError);
  });
});

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'));

describe('an ARP probe', () => {
  it('has no sender address and no target MAC (RFC 5227 section 2.1.1)', () => {
    expect(Buffer.from(encodeArpProbe(MAC, '10.9.0.100' as Address)).toString('hex')).toBe(
      'ffffffffffff 020000000001 0806 0001 0800 06 04 0001 020000000001 00000000 000000000000 0a090064'.replaceAll(
        ' ',
        '',
      ),
    );
  });

  it('rejects a MAC of the wrong length and an IPv6 address', () => {
    expect(() => encodeArpProbe(MAC.subarray(1), '10.9.0.100' as Address)).toThrow(RangeError);
    expect(() => encodeArpProbe(MAC, '2001:db8::1' as Address)).toThrow(RangeError);
  });
});

describe('the sender of an ARP frame', () => {
  const ENDS = '020000000001 0806 0001080006040002 020000000099 0a090064 020000000001 00000000';
  const SENDER = { mac: '02:00:00:00:00:99', address: '10.9.0.100' };
  it.each([
    ['a reply to a probe', `020000000001 ${ENDS}`, SENDER],
    ['a reply that was padded', `020000000001 ${ENDS} 000000000000000000000000000000000000`, SENDER],
    ['a gratuitous request', golden.announcements['10.9.0.100'], { mac: '02:00:00:00:00:01', address: '10.9.0.100' }],
    ['a probe from another host', Buffer.from(encodeArpProbe(MAC, '10.9.0.100' as Address)).toString('hex'), { mac: '02:00:00:00:00:01', address: '0.0.0.0' }], // biome-ignore format: a table
  ])('%s', (_what, frame, sender) => {
    expect(parseArpSender(hex(frame))).toEqual(sender);
  });

  const frame = `020000000001 ${ENDS}`.replaceAll(' ', '');
  it.each([
    ['empty input', ''],
    ['a truncated frame', frame.slice(0, -2)],
    ['another type', frame.replace('0806', '0800')],
    ['another hardware', frame.replace('00010800', '00060800')],
    ['another protocol', frame.replace('00010800', '000186dd')],
    ['a longer MAC', frame.replace('0604', '0804')],
    ['RARP', frame.replace('06040002', '06040004')],
  ])('is not read from %s', (_what, text) => {
    expect(parseArpSender(hex(text))).toBeUndefined();
  });

  it('round-trips through the encoders', async () => {
    const [four, six] = [4, 6].map((length) => fc.uint8Array({ minLength: length, maxLength: length }));
    await fc.assert(
      fc.property(four!, six!, (ip, mac) => {
        const address = addressFromBytes(ip);
        const text = Buffer.from(mac)
          .toString('hex')
          .replace(/..(?=.)/g, '$&:');
        expect(parseArpSender(encodeGratuitousArp(mac, address))).toEqual({ mac: text, address });
        expect(parseArpSender(encodeArpProbe(mac, address))).toEqual({ mac: text, address: '0.0.0.0' });
      }),
    );
  });

  it('is parsed from arbitrary bytes without throwing', async () => {
    const start = hex('ffffffffffff 020000000001 0806 000108000604');
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), fc.boolean(), (bytes, isArp) => {
        const any = isArp ? Uint8Array.from([...start, ...bytes]) : bytes;
        if (parseArpSender(any) !== undefined) expect(any.length).toBeGreaterThanOrEqual(42);
      }),
    );
  });
});
