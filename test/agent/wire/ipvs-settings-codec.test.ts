import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../src/agent/wire/byte-cursor.ts';
import {
  decodeDaemon,
  decodeInfo,
  decodeTimeouts,
  encodeStartDaemon,
  encodeStopDaemon,
  encodeTimeouts,
} from '../../../src/agent/wire/ipvs-settings-codec.ts';
import type { Address } from '../../../src/model/address.ts';
import type { SyncDaemon } from '../../../src/model/table/ipvs.ts';
import { fromHex, getPayload, getRecordedExchange, toAttributeTree } from './netlink-recordings.ts';

const START =
  'ipvsadm --start-daemon master --mcast-interface dummy0 --syncid 7 --sync-maxlen 64 --mcast-group 224.0.0.81 --mcast-port 8848 --mcast-ttl 1';
const daemon: SyncDaemon = {
  role: 'master',
  interface: 'dummy0',
  id: 7,
  maxlen: 64,
  group: '224.0.0.81' as Address,
  port: 8848,
  ttl: 1,
};

describe('IPVS settings', () => {
  it('encode timeouts as ipvsadm does, and omit unchanged ones', () => {
    const ours = encodeTimeouts({ tcpMs: 900_000, tcpFinMs: 120_000, udpMs: 300_000 });
    expect(ours).toEqual(getPayload(getRecordedExchange('ipvsadm --set 900 120 300').request));
    expect(toAttributeTree(encodeTimeouts({ tcpMs: null, tcpFinMs: 1500, udpMs: null }).slice(4))).toEqual([
      [5, '02000000'],
    ]);
  });

  it("read the kernel's timeouts", () => {
    const [answer] = getRecordedExchange('ipvsadm -L --timeout').answers;
    expect(decodeTimeouts(getPayload(answer!))).toEqual({ tcpMs: 900_000, tcpFinMs: 120_000, udpMs: 300_000 });
  });

  it('read the version', () => {
    expect(decodeInfo(fromHex('0f01000008000100010201000800020000100000'))).toEqual({
      version: '1.2.1',
      connectionTableSize: 4096,
    });
  });

  it('start a daemon with the attributes that ipvsadm sends', () => {
    const theirs = getPayload(getRecordedExchange(START).request);
    const ours = encodeStartDaemon(daemon);
    expect([...ours.subarray(0, 4)]).toEqual([...theirs.subarray(0, 4)]);
    expect(toAttributeTree(ours.slice(4), [3])).toEqual(toAttributeTree(theirs.slice(4), [3]));
  });

  it('stop a daemon by role and id', () => {
    expect(Buffer.from(encodeStopDaemon('backup', 7)).toString('hex')).toBe(
      '0a010000' + '14000380' + '0800010002000000' + '0800030007000000',
    );
  });

  it('decode a running daemon from a kernel reply', () => {
    const [answer] = getRecordedExchange('ipvsadm -L --daemon').answers;
    expect(decodeDaemon(getPayload(answer!))).toEqual(daemon);
  });

  it('round-trip any daemon', async () => {
    const any = fc.record({
      role: fc.constantFrom('master' as const, 'backup' as const),
      interface: fc.stringMatching(/^[a-z][a-z0-9.]{0,14}$/),
      id: fc.nat(255),
      maxlen: fc.integer({ min: 1, max: 65_535 }),
      group: fc.constantFrom('224.0.0.81', 'ff05::51').map((text) => text as Address),
      port: fc.nat(65_535),
      ttl: fc.nat(255),
    });
    await fc.assert(
      fc.property(any, (value) => {
        expect(decodeDaemon(encodeStartDaemon(value))).toEqual(value);
      }),
    );
  });

  it('reject a daemon that is truncated or has an invalid state', () => {
    const whole = encodeStartDaemon(daemon);
    for (let length = 0; length < whole.length; length++) {
      expect(() => decodeDaemon(whole.subarray(0, length))).toThrow(MalformedError);
    }
    const stopped = Uint8Array.from(encodeStopDaemon('backup', 7));
    stopped[12] = 0;
    expect(() => decodeDaemon(stopped)).toThrow('state 0');
  });
});
