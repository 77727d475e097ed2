import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../src/agent/wire/byte-cursor.ts';
import { decodeFamilyId, decodeGeneric, encodeFamilyRequest } from '../../../src/agent/wire/genetlink.ts';
import { decodeAcknowledgement, decodeMessages, encodeMessages, NLMSG_ERROR } from '../../../src/agent/wire/netlink.ts';
import { AttributeWriter, decodeAttributes } from '../../../src/agent/wire/netlink-attributes.ts';
import { fromHex, getPayload, getRecordedExchange } from './netlink-recordings.ts';

/** The reply of Linux 6.18 to `ip address add 10.1.1.1/32 dev lo` when the address exists, recorded with strace. */
const EEXIST = fromHex(
  '60000000020000026668016bb7120000efffffff28000000140005066668' +
    '016b00000000022000000100000008000200' +
    '0a010101080001000a010101230001006970763' +
    '43a204164647265737320616c72656164792061737369676e65640000',
);

const FIRST = 'ipvsadm -A -t 10.0.0.1:80 -s wrr';

describe('netlink messages', () => {
  it('are byte-identical to those of ipvsadm, except for the port', () => {
    const { request } = getRecordedExchange(FIRST);
    const [message] = decodeMessages(request);
    expect(message).toMatchObject({ flags: 5, payload: getPayload(request) });
    const theirs = request.slice();
    theirs.fill(0, 12, 16);
    expect(encodeMessages([message!])).toEqual(theirs);
  });

  it('decode the same from one datagram or several, even if the last message is unpadded', () => {
    const all = getRecordedExchange('ipvsadm -Sn', -5).answers;
    const apart = all.flatMap(decodeMessages);
    const together = decodeMessages(Uint8Array.from(Buffer.concat(all)));
    expect(together).toEqual(apart);
    expect(apart.length).toBeGreaterThan(4);
    const odd = encodeMessages([{ type: 20, flags: 1, sequence: 7, payload: Uint8Array.of(1, 2, 3) }]);
    expect(odd).toHaveLength(20);
    expect(decodeMessages(odd.subarray(0, 19))).toEqual(decodeMessages(odd));
  });

  it('survive a round trip', async () => {
    const message = fc.record({
      type: fc.nat(0xffff),
      flags: fc.nat(0xffff),
      sequence: fc.nat(0xffff_ffff),
      payload: fc.uint8Array(),
    });
    await fc.assert(
      fc.property(fc.array(message), (messages) => {
        expect(decodeMessages(encodeMessages(messages))).toEqual(messages);
      }),
    );
  });

  it.each([
    ['a truncated header', '1000000003'],
    ['a length smaller than the header', '0f000000030000000000000000000000'],
    ['a length beyond the datagram', '11000000030000000000000000000000'],
  ])('are rejected: %s', (_name, hex) => {
    expect(() => decodeMessages(fromHex(hex))).toThrow(MalformedError);
  });

  it('throw only MalformedError for arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        try {
          for (const message of decodeMessages(bytes)) decodeAcknowledgement(message);
        } catch (error) {
          expect(error).toBeInstanceOf(MalformedError);
        }
      }),
    );
  });
});

describe('acknowledgements', () => {
  it("carry the errno and the kernel's message", () => {
    expect(decodeMessages(EEXIST).map(decodeAcknowledgement)).toEqual([
      { errno: 17, text: 'ipv4: Address already assigned' },
    ]);
  });

  it('carry errno 0 on success, and may carry an errno without a message', () => {
    const done = getRecordedExchange(FIRST).answers.flatMap(decodeMessages);
    expect(done.map(decodeAcknowledgement)).toEqual([{ errno: 0, text: undefined }]);
    const refused = getRecordedExchange('ipvsadm -A -t 10.0.0.9:80 -s nonesuch').answers.flatMap(decodeMessages);
    expect(refused.map(({ type }) => type)).toEqual([NLMSG_ERROR]);
    expect(refused.map(decodeAcknowledgement)).toEqual([{ errno: 2, text: undefined }]);
  });

  it('end a dump, with or without an errno', () => {
    const end = { type: 3, flags: 2, sequence: 1, payload: new Uint8Array() };
    expect(decodeAcknowledgement(end)).toEqual({ errno: 0, text: undefined });
    expect(decodeAcknowledgement({ ...end, payload: fromHex('fcffffff') }).errno).toBe(4);
  });
});

describe('attributes', () => {
  it('nest, pad, and are read in any order', () => {
    const bytes = new AttributeWriter()
      .u8(1, 0xab)
      .nested(2, (inner) => inner.u16(1, 0x0102).u16Network(2, 0x0102).text(3, 'wrr'))
      .u32(3, 0x0102_0304)
      .done();
    expect(Buffer.from(bytes).toString('hex')).toBe(
      '05000100ab000000' +
        '1c000280' +
        '0600010002010000' +
        '0600020001020000' +
        '0800030077727200' +
        '0800030004030201',
    );
    const attributes = decodeAttributes(bytes);
    expect([attributes.u32(3), attributes.u8(1), attributes.get(9)]).toEqual([0x0102_0304, 0xab, undefined]);
    const inner = attributes.nested(2);
    expect([inner.u16(1), inner.u16Network(2), inner.text(3)]).toEqual([0x0102, 0x0102, 'wrr']);
  });

  it('can outgrow a slab inside a nested attribute', () => {
    const out = new AttributeWriter(16);
    const build = (): Uint8Array => out.nested(1, (inner) => inner.raw(1, new Uint8Array(10).fill(7)).u32(2, 5)).done();
    const [first, second] = [build(), build()];
    expect(first).toEqual(second);
    expect(decodeAttributes(first).nested(1).u32(2)).toBe(5);
  });

  it.each([
    ['u8', (out: AttributeWriter) => out.u8(2, 7)],
    ['u16', (out: AttributeWriter) => out.u16(2, 7)],
    ['u16Network', (out: AttributeWriter) => out.u16Network(2, 7)],
    ['u32', (out: AttributeWriter) => out.u32(2, 7)],
    ['text', (out: AttributeWriter) => out.text(2, '7')],
    ['raw', (out: AttributeWriter) => out.raw(2, new Uint8Array([7]))],
  ])('can start a new slab with any value type: %s', (_kind, put) => {
    const fresh = put(new AttributeWriter()).done();
    const full = new AttributeWriter(16);
    full.raw(1, new Uint8Array(12)).done();
    expect(put(full).done()).toEqual(fresh);
  });

  it.each([
    ['a truncated header', '040001'],
    ['a length smaller than the header', '0300010000000000'],
    ['a length beyond the end', '0900010000000000'],
  ])('are rejected: %s', (_name, hex) => {
    expect(() => decodeAttributes(fromHex(hex))).toThrow(MalformedError);
  });

  it('round-trip any payload', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.nat(0x3fff), { maxLength: 8 }), fc.uint8Array(), (types, payload) => {
        const out = new AttributeWriter();
        for (const type of types) out.raw(type, payload);
        const attributes = decodeAttributes(out.done());
        for (const type of types) expect(attributes.getRequired(type)).toEqual(payload);
      }),
    );
  });
});

describe('generic netlink', () => {
  it("looks up a family ID as ipvsadm does, and decodes the kernel's reply", () => {
    const { request, answers } = getRecordedExchange(FIRST, 0);
    expect(Buffer.from(encodeFamilyRequest('IPVS')).subarray(4)).toEqual(Buffer.from(getPayload(request)).subarray(4));
    const family = decodeFamilyId(getPayload(answers[0]!));
    expect(family).toBe(decodeMessages(getRecordedExchange(FIRST).request)[0]?.type);
  });

  it('rejects a message without a header', () => {
    expect(() => decodeGeneric(Uint8Array.of(1, 1, 0))).toThrow(MalformedError);
    expect(() => decodeFamilyId(Uint8Array.of(1, 1, 0, 0))).toThrow(MalformedError);
  });
});
