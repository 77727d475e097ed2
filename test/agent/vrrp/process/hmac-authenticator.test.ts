/**
 * Tests signed advertisements on a simulated network: which packets are accepted, and that clock changes cause no
 * failover.
 */
import { createHmac } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import {
  createRecordingSerializer,
  type RecordingLine,
} from '../../../../src/agent/vrrp/protocol/event-recording-format.ts';
import { type Advertisement, encodeAdvertisement } from '../../../../src/agent/wire/vrrp.ts';
import { buildTrailer } from '../../../../src/agent/wire/vrrp-hmac.ts';
import type { Address } from '../../../../src/model/address.ts';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import type { SentPacket } from '../../kernel/fakes/fake-vrrp-socket.ts';
import { address, instance6 } from '../protocol/config-fixtures.ts';
import { findFirstDifference, readRecording } from '../protocol/replay-recording.ts';
import { Director, electMaster, hmac, type Pair } from './signing-directors.ts';
import { Segment } from './simulated-segment.ts';

const TRAILER = 28;
const VIP = '10.9.0.100';

/** Returns a function that sends a payload to both directors with a forged source address. */
function createForger(segment: Segment, source = '10.9.0.1'): (payload: Uint8Array) => void {
  const options = {
    interface: 'eth1',
    family: 4,
    source: address(source),
    transport: 'unicast',
    group: address('224.0.0.18'),
  } as const;
  const socket = segment.lan.host('attacker').open(options, { onPacket: () => {}, onError: () => {} });
  return (payload) => {
    expect(socket.send(payload, address('10.9.0.2'))).toBeUndefined();
    expect(socket.send(payload, address('10.9.0.1'))).toBeUndefined();
  };
}

const advert = (more: Partial<Advertisement> = {}): Advertisement => ({
  version: 3,
  vrid: 51,
  priority: 255,
  addresses: [address(VIP)],
  advertIntervalMs: 1000,
  authentication: null,
  ...more,
});

const listSentBy = (host: string, { segment }: Pick<Pair, 'segment'>): SentPacket[] =>
  segment.lan.sent.filter((packet) => packet.host === host);

describe('two directors that sign', () => {
  it.each<[string, Partial<InstanceConfig>, number]>([
    ['IPv4 by unicast', {}, 12],
    ['IPv4 by multicast', { transport: 'multicast' }, 12],
    ['IPv4, plain checksum', { checksum: 'plain' }, 12],
    ['version 2', { version: 2 }, 20],
    ['IPv6 by unicast', instance6(), 24],
    ['IPv6 by multicast', instance6({ transport: 'multicast' }), 24],
  ])('%s: one is MASTER, and every packet has a trailer', (_name, more, length) => {
    const { segment, b } = electMaster({ ...more, ...hmac() });
    segment.clock.advance(60_000);
    expect(b.state).toBe('BACKUP');
    expect(b.dropped).toEqual({});
    expect(new Set(segment.lan.sent.map(({ payload }) => payload.length))).toEqual(new Set([length + TRAILER]));
    expect(b.host.getReport().hmac).toEqual({ mode: 'enforce', keyId: 7, signsWith: 7, agreed: true, settled: true, formerAt: null }); // biome-ignore format: short
  });

  it('a resigning MASTER signs its priority-0 advertisement', () => {
    const { segment, a, b } = electMaster();
    void a.host.loop.stop(true);
    segment.clock.advance(700);
    expect(b.state).toBe('MASTER');
  });

  it('a wrong key and an unknown key ID are dropped with different reasons', () => {
    for (const [key, reason] of [
      [`7 hex:${'aa'.repeat(32)}`, 'hmac-wrong'],
      [`8 hex:${'0f'.repeat(32)}`, 'hmac-unknown-key'],
    ] as const) {
      // biome-ignore format: short
      const segment = new Segment();
      new Director(segment, 'a', '10.9.0.1', hmac());
      const b = new Director(segment, 'b', '10.9.0.2', hmac('enforce', key));
      segment.clock.advance(10_000);
      expect(b.state).toBe('MASTER');
      expect(b.dropped[reason]).toBeGreaterThan(3);
    }
  });

  it('a director without HMAC drops signed packets as too long', () => {
    const segment = new Segment();
    new Director(segment, 'a', '10.9.0.1', hmac());
    const b = new Director(segment, 'b', '10.9.0.2', {});
    segment.clock.advance(10_000);
    expect(b.dropped['length']).toBeGreaterThan(3);
    expect(b.host.getReport().hmac).toBeNull();
  });

  it.each<[string, 'receive' | 'permissive' | 'enforce', boolean, boolean]>([
    ['receive', 'receive', false, true],
    ['permissive', 'permissive', true, true],
    ['enforce', 'enforce', true, false],
  ])('%s', (_name, mode, signs, acceptsUnsigned) => {
    const pair = electMaster(hmac(mode));
    expect(listSentBy('a', pair).every(({ payload }) => (payload.length === 12 + TRAILER) === signs)).toBe(true);
    createForger(pair.segment)(encodeAdvertisement(advert({ priority: 0 }), 'plain', { source: address('10.9.0.1'), destination: address('10.9.0.2') })); // biome-ignore format: short
    expect(pair.b.dropped['hmac-missing'] ?? 0).toBe(acceptsUnsigned ? 0 : 1);
  });
});

describe('an attacker without the key', () => {
  it('cannot change any state with unsigned or wrongly signed advertisements', () => {
    const { segment, a, b } = electMaster();
    const send = createForger(segment, '10.9.0.2');
    const sendAsA = createForger(segment);
    const wrong = (source: Address) => (message: Uint8Array) =>
      buildTrailer(
        message,
        { source, keyId: 7, key: new Uint8Array(32), sequence: 0x6553f10000000000n },
        (key, bytes) => createHmac('sha256', key).update(bytes).digest(),
      );
    for (let count = 0; count < 20; count++) {
      for (const [source, forge] of [
        [address('10.9.0.2'), send],
        [address('10.9.0.1'), sendAsA],
      ] as const) {
        // biome-ignore format: short
        for (const priority of [0, 255]) {
          const endpoints = { source, destination: source === '10.9.0.1' ? address('10.9.0.2') : address('10.9.0.1') };
          forge(encodeAdvertisement(advert({ priority }), 'pseudo-header', endpoints));
          forge(encodeAdvertisement(advert({ priority }), 'pseudo-header', endpoints, wrong(source)));
        }
      }
      segment.clock.advance(1000);
    }
    expect([a.state, b.state, b.host.transitions.length]).toEqual(['MASTER', 'BACKUP', 1]);
    expect(a.dropped).toMatchObject({ 'hmac-missing': 40, 'hmac-wrong': 40 });
    expect(b.dropped).toMatchObject({ 'hmac-missing': 40, 'hmac-wrong': 40 });
    expect(b.host.lines.filter((line) => line.includes('dropping VRRP packets: hmac-missing')).length).toBe(1);
  });

  it('cannot delay or disturb the successor by replaying the packets of a dead MASTER', () => {
    const pair = electMaster();
    const { segment, b } = pair;
    segment.clock.advance(30_000);
    const recorded = listSentBy('a', pair).map(({ payload }) => payload);
    segment.lan.cut.add('a');
    const send = createForger(segment);
    for (let index = 0; index < 40; index++) {
      send(recorded[index % recorded.length]!);
      segment.clock.advance(100);
    }
    expect(b.state).toBe('MASTER');
    for (const payload of recorded) send(payload);
    segment.clock.advance(10_000);
    expect([b.state, b.host.transitions.length]).toEqual(['MASTER', 2]);
    expect(b.dropped['hmac-replayed']).toBeGreaterThan(40);
  });

  it('can delay a newly booted BACKUP by less than 20 seconds, however many packets were captured', () => {
    const pair = electMaster();
    const { segment, b } = pair;
    segment.clock.advance(600_000);
    const recorded = listSentBy('a', pair).map(({ payload }) => payload);
    segment.lan.cut.add('a');
    b.restart(hmac(), 'another');
    const send = createForger(segment);
    for (let second = 0; second < 20; second++) {
      send(recorded[second]);
      segment.clock.advance(1000);
    }
    expect(b.state).toBe('MASTER');
    expect(b.dropped['hmac-stale']).toBe(20);
  });
});

describe('clocks', () => {
  const STEPS = [
    -86_400_000,
    -3_600_000,
    -60_000,
    -10_000,
    -2_000,
    -300,
    300,
    2_000,
    10_000,
    3_600_000,
    40 * 365 * 86_400_000,
  ];

  it.each(STEPS)("stepping the MASTER's clock by %d ms causes no drops and no failover", (step) => {
    const { segment, a, b } = electMaster();
    a.wallOffsetMs += step;
    for (let minute = 0; minute < 10; minute++) segment.clock.advance(60_000);
    expect([a.state, b.state, b.host.transitions.length]).toEqual(['MASTER', 'BACKUP', 1]);
    expect(b.dropped).toEqual({});
  });

  it.each(STEPS)("stepping the BACKUP's clock by %d ms causes no failover, and a later hand-over works", (step) => {
    const { segment, a, b } = electMaster();
    b.wallOffsetMs += step;
    segment.clock.advance(600_000);
    expect([a.state, b.state, b.host.transitions.length]).toEqual(['MASTER', 'BACKUP', 1]);
    a.host.loop.handleMessage({ type: 'yield', instance: 'public' });
    segment.clock.advance(60_000);
    expect([a.state, b.state]).toEqual(['BACKUP', 'MASTER']);
  });

  it.each(STEPS)("stepping the MASTER's clock by %d ms across repeated restarts causes no failover", (step) => {
    const { segment, a, b } = electMaster();
    segment.clock.advance(30_000);
    for (let count = 0; count < 5; count++) {
      a.wallOffsetMs += step / 5;
      a.restart(hmac());
      segment.clock.advance(1500);
    }
    segment.clock.advance(60_000);
    expect([a.state, b.state, b.host.transitions.length]).toEqual(['MASTER', 'BACKUP', 1]);
  });

  it.each(STEPS)("stepping the BACKUP's clock by %d ms during a restart causes no drops", (step) => {
    const { segment, a, b } = electMaster();
    segment.clock.advance(30_000);
    b.wallOffsetMs += step;
    b.restart(hmac());
    segment.clock.advance(60_000);
    expect([a.state, b.state]).toEqual(['MASTER', 'BACKUP']);
    expect(b.dropped).toEqual({});
  });

  it.each(STEPS)(
    'a director that boots with a clock error of %d ms stays BACKUP and takes over when the MASTER dies',
    (step) => {
      const { segment, a, b } = electMaster();
      segment.clock.advance(30_000);
      b.wallOffsetMs = step;
      b.restart(hmac(), 'another');
      segment.clock.advance(600_000);
      expect([a.state, b.state]).toEqual(['MASTER', 'BACKUP']);
      segment.lan.cut.add('a');
      segment.clock.advance(4000);
      expect(b.state).toBe('MASTER');
    },
  );

  it('a MASTER that booted more than a day ahead is accepted after its clock is corrected', () => {
    const segment = new Segment();
    const a = new Director(segment, 'a', '10.9.0.1', hmac(), 40 * 365 * 86_400_000);
    const b = new Director(segment, 'b', '10.9.0.2', hmac());
    segment.clock.advance(10_000);
    expect([a.state, b.state]).toEqual(['MASTER', 'BACKUP']);
    a.wallOffsetMs = 0;
    segment.clock.advance(60_000);
    expect([a.state, b.state]).toEqual(['MASTER', 'BACKUP']);
    expect(b.host.getReport()).toMatchObject({ master: '10.9.0.1' });
  });

  it('a skew of more than half the window is logged once', () => {
    const segment = new Segment();
    new Director(segment, 'a', '10.9.0.1', hmac(), 3000);
    const b = new Director(segment, 'b', '10.9.0.2', hmac());
    segment.clock.advance(30_000);
    expect(b.state).toBe('BACKUP');
    expect(
      b.host.lines.filter((line) => line.includes("the peer's clock is more than 2.5 s ahead of the local clock"))
        .length,
    ).toBe(1);
  });
});

describe('a recording with HMAC enabled', () => {
  it('contains no key and replays exactly, including waits caused by clock skew', () => {
    const segment = new Segment();
    const a = new Director(segment, 'a', '10.9.0.1', hmac(), 3_600_000);
    const b = new Director(segment, 'b', '10.9.0.2', hmac());
    const write = createRecordingSerializer();
    const recordings = [a, b].map(({ host }) => {
      const lines: string[] = [];
      const put = (line: RecordingLine): number => lines.push(write(line));
      host.loop.attachObserver((router, atMs) => {
        put({ type: 'start', format: 1, atMs, router });
        return { step: (event, effects, at) => put({ type: 'step', atMs: at, event, effects }) };
      });
      return { host, lines, put };
    });
    segment.clock.advance(60_000);
    b.configure(hmac('enforce', `9 hex:${'a5'.repeat(32)}`));
    segment.clock.advance(60_000);
    expect([a.state, b.state]).toEqual(['MASTER', 'BACKUP']);
    for (const { host, lines, put } of recordings) {
      host.loop.detachObserver((router, atMs) => put({ type: 'end', atMs, reason: 'asked', router }));
      expect(lines.join('')).not.toMatch(/0f0f|a5a5/);
      expect(findFirstDifference(readRecording(lines.join('')))).toBeUndefined();
    }
    expect(recordings[1]?.lines.join('')).toContain('"isAlive":true');
  });
});
