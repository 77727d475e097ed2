/** Tests the planned hand-over (make before break) between complete event loops, including packet loss. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ToVrrp } from '../../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import { address, configuration, instance } from '../protocol/config-fixtures.ts';
import { type Host, Segment } from './simulated-segment.ts';

const VIP = '10.9.0.100';
const YIELD = { type: 'yield', instance: 'public' } as const;
const READY: Exclude<ToVrrp, { type: 'config' }> = { type: 'relay-ready', instance: 'public' };

/** Starts two directors and waits until a is MASTER. */
function electMaster(more: Partial<InstanceConfig> = {}, withinMs = 5000): { segment: Segment; a: Host; b: Host } {
  const segment = new Segment();
  const config = configuration([instance(more)]);
  const a = segment.host('a', '10.9.0.1', config);
  const b = segment.host('b', '10.9.0.2', config);
  segment.clock.advance(withinMs);
  expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  return { segment, a, b };
}

const showVipHolders = (...hosts: readonly Host[]): string => hosts.map((host) => (host.has(VIP) ? 'X' : '.')).join('');
/** Returns the priorities that a host has advertised. */
const sent = (segment: Segment, host: string): (number | undefined)[] =>
  segment.lan.sent.filter((sentPacket) => sentPacket.host === host).map(({ payload }) => payload[2]);

describe('the old MASTER', () => {
  it('keeps its VIPs until the successor has them, then moves them to the loopback', () => {
    const { segment, a, b } = electMaster();
    a.loop.handleMessage(YIELD);
    segment.clock.advance(609);
    expect([showVipHolders(a, b), a.getReport().state]).toEqual(['X.', 'MASTER']);
    segment.clock.advance(1);
    expect([showVipHolders(a, b), a.getReport().state, b.getReport().state]).toEqual(['.X', 'BACKUP', 'MASTER']);
    expect([a.getLoopbackLifetime(VIP), b.getLoopbackLifetime(VIP)]).toEqual([600, undefined]);
    expect(a.getReport().lameDuckUntil).toBeCloseTo(segment.clock.wall() + 600_000, -1);
    segment.clock.advance(600_000);
    expect([a.getLoopbackLifetime(VIP), a.getReport().lameDuckUntil]).toEqual([undefined, undefined]);
  });

  it('sends no announcements during or after the hand-over', () => {
    const { segment, a } = electMaster({ garp: { ...instance().garp, refreshMs: 500 } });
    a.loop.handleMessage(YIELD);
    const before = a.frames.frames.length;
    segment.clock.advance(10_000);
    expect(a.frames.frames.length).toBe(before);
  });

  it('ends the lame-duck period when the supervisor reports no remaining connections', () => {
    const { segment, a } = electMaster();
    a.loop.handleMessage(YIELD);
    segment.clock.advance(1000);
    a.loop.handleMessage({ type: 'end-lame-duck', instance: 'public' });
    expect([a.getLoopbackLifetime(VIP), a.getReport().lameDuckUntil]).toEqual([undefined, undefined]);
  });

  it('moves the VIPs back to their interfaces when it becomes MASTER again', () => {
    const { segment, a, b } = electMaster();
    a.loop.handleMessage(YIELD);
    segment.clock.advance(2000);
    segment.lan.cut.add('b');
    segment.clock.advance(5000);
    expect([a.getReport().state, a.has(VIP), a.getLoopbackLifetime(VIP), b.getReport().state]).toEqual([
      'MASTER',
      true,
      undefined,
      'MASTER',
    ]);
  });

  it('stays MASTER and reports it when no peer takes over', () => {
    const { segment, a, b } = electMaster();
    segment.lan.cut.add('b');
    segment.lan.sent.length = 0;
    a.loop.handleMessage(YIELD);
    segment.clock.advance(6000);
    expect(a.getReport()).toMatchObject({ state: 'MASTER', handingOver: { cause: 'manual or automatic failover' } });
    segment.clock.advance(3000);
    expect(a.getReport()).toMatchObject({
      state: 'MASTER',
      cause: expect.stringContaining('no peer took over within'),
    });
    expect(a.getReport().handingOver).toBeUndefined();
    expect(sent(segment, 'a')).toEqual([0, 0, 0, 0, 0, 0, 0, 110, 110, 110]);
    expect(a.notifications.flatMap((news) => (news.type === 'hand-over' ? [news.outcome] : []))).toEqual([
      'begun',
      'kept',
    ]);
    expect(a.has(VIP)).toBe(true);
    expect(b.getReport().state).toBe('MASTER'); // b is cut off and receives no advertisements.
  });

  it('stays MASTER when it has no peers', () => {
    const { a } = electMaster();
    const segment = new Segment();
    const speakers = instance().speakers.slice(0, 1);
    const alone = segment.host('a', '10.9.0.1', configuration([instance({ speakers })]));
    segment.clock.advance(5000);
    alone.loop.handleMessage(YIELD);
    expect(alone.getReport()).toMatchObject({
      state: 'MASTER',
      cause: expect.stringContaining('there is no peer to take over'),
    });
    expect(a.has(VIP)).toBe(true);
  });

  it('repeats priority 0 every interval, so the hand-over survives a lost packet', () => {
    const { segment, a, b } = electMaster();
    segment.lan.cut.add('a');
    a.loop.handleMessage(YIELD);
    segment.clock.advance(500);
    segment.lan.cut.delete('a');
    segment.clock.advance(500 + 610);
    expect([showVipHolders(a, b), a.getReport().state, b.getReport().state]).toEqual(['.X', 'BACKUP', 'MASTER']);
  });

  it('becomes a lame duck when a director preempts it, but deletes its VIPs for a foreign router', () => {
    for (const isForeign of [false, true]) {
      const segment = new Segment();
      const speakers = isForeign ? instance().speakers.slice(1) : instance().speakers;
      const ours = configuration([instance({ preempt: true, speakers, foreignPeers: [address('10.9.0.1')] })]);
      const b = segment.host('b', '10.9.0.2', ours);
      segment.clock.advance(5000);
      const a = segment.host('a', '10.9.0.1', configuration([instance({ preempt: true })]));
      segment.clock.advance(5000);
      expect([a.getReport().state, showVipHolders(a, b), b.getLoopbackLifetime(VIP) === undefined]).toEqual([
        'MASTER',
        'X.',
        isForeign,
      ]);
    }
  });

  it('keeps its VIPs until a foreign successor advertises, then deletes them', () => {
    const segment = new Segment();
    const speakers = instance().speakers.slice(0, 1);
    const a = segment.host(
      'a',
      '10.9.0.1',
      configuration([instance({ speakers, foreignPeers: [address('10.9.0.2')] })]),
    );
    segment.clock.advance(5000);
    const b = segment.host('b', '10.9.0.2', configuration([instance()]));
    segment.clock.advance(2000);
    a.loop.handleMessage(YIELD);
    expect(showVipHolders(a, b)).toBe('X.');
    segment.clock.advance(610);
    expect([showVipHolders(a, b), a.getLoopbackLifetime(VIP)]).toEqual(['.X', undefined]);
  });
});

describe('a stop with release', () => {
  it('waits for the successor and leaves the VIPs on the loopback for a minute', async () => {
    const { segment, a, b } = electMaster();
    let isOver = false;
    const stopped = a.loop.stop(true).then(() => {
      isOver = true;
    });
    segment.clock.advance(600);
    await Promise.resolve();
    expect([isOver, showVipHolders(a, b)]).toEqual([false, 'X.']);
    segment.clock.advance(10);
    await stopped;
    expect([showVipHolders(a, b), a.getLoopbackLifetime(VIP), b.getReport().state]).toEqual(['.X', 60, 'MASTER']);
    segment.clock.advance(60_000);
    expect(a.getLoopbackLifetime(VIP)).toBeUndefined();
  });

  it('releases the VIPs after 5 s if no peer takes over', async () => {
    const { segment, a, b } = electMaster({ advertIntervalMs: 5000 }, 30_000);
    segment.lan.cut.add('b');
    const stopped = a.loop.stop(true);
    segment.clock.advance(4999);
    expect(a.has(VIP)).toBe(true);
    segment.clock.advance(1);
    await stopped;
    expect([a.has(VIP), a.getLoopbackLifetime(VIP), b.has(VIP)]).toEqual([false, undefined, false]);
  });

  it('shortens the remaining time of a lame duck', async () => {
    const { segment, a } = electMaster();
    a.loop.handleMessage(YIELD);
    segment.clock.advance(2000);
    await a.loop.stop(true);
    expect(a.getLoopbackLifetime(VIP)).toBe(60);
  });

  it('completes even if a new configuration arrives', async () => {
    const { segment, a, b } = electMaster();
    const stopped = a.loop.stop(true);
    a.loop.configure(configuration([]), 'a');
    segment.clock.advance(700);
    await stopped;
    expect(showVipHolders(a, b)).toBe('.X');
  });
});

describe('a restart', () => {
  it('of a lame duck finds the VIPs on the loopback and can remove them', () => {
    const { segment, a, b } = electMaster();
    a.loop.handleMessage(YIELD);
    segment.clock.advance(10_000);
    void a.loop.stop(false);
    const again = segment.host('a', '10.9.0.1', configuration([instance()]), a.kernel);
    expect(again.getReport()).toMatchObject({ state: 'BACKUP', lameDuckUntil: expect.any(Number) });
    again.loop.handleMessage({ type: 'end-lame-duck', instance: 'public' });
    expect([again.getLoopbackLifetime(VIP), showVipHolders(again, b)]).toEqual([undefined, '.X']);
  });

  it('during a hand-over continues as MASTER if no peer has taken over yet', () => {
    const { segment, a, b } = electMaster();
    a.loop.handleMessage(YIELD);
    segment.clock.advance(100);
    void a.loop.stop(false);
    const again = segment.host('a', '10.9.0.1', configuration([instance()]), a.kernel);
    segment.clock.advance(5000);
    expect([again.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  });
});

describe('a permanent loopback VIP on a director that is also a realserver', () => {
  it('is not changed by the lame-duck period', () => {
    const { segment, a } = electMaster();
    a.kernel.add({ interface: 'lo', address: address(VIP), prefixLength: 32, scope: 'global', label: null, broadcast: null, validSeconds: null }); // biome-ignore format: short
    a.loop.handleMessage(YIELD);
    segment.clock.advance(2000);
    a.loop.handleMessage({ type: 'end-lame-duck', instance: 'public' });
    const left = a.kernel.addresses().filter((candidate) => candidate.address === VIP);
    expect(left).toMatchObject([{ ifindex: 1, validSeconds: null }]);
  });
});

describe('the successor', () => {
  it('waits until its supervisor has set up the relay', () => {
    const { segment, a, b } = electMaster();
    b.isSupervised = true;
    a.loop.handleMessage(YIELD);
    expect(b.notifications.at(-1)).toEqual({ type: 'relay', instance: 'public', to: '10.9.0.1' });
    segment.clock.advance(900);
    expect([showVipHolders(a, b), b.getReport().state]).toEqual(['X.', 'BACKUP']);
    b.loop.handleMessage(READY);
    segment.clock.advance(0);
    expect([showVipHolders(a, b), b.getReport()]).toMatchObject([
      '.X',
      { state: 'MASTER', cause: '10.9.0.1 handed over' },
    ]);
  });

  it('requests the relay even if its first received advertisement has priority 0', () => {
    const segment = new Segment();
    const config = configuration([instance()]);
    const a = segment.host('a', '10.9.0.1', config);
    segment.clock.advance(5000);
    const b = segment.host('b', '10.9.0.2', config);
    b.isSupervised = true;
    a.loop.handleMessage(YIELD);
    expect(b.notifications.at(-1)).toEqual({ type: 'relay', instance: 'public', to: '10.9.0.1' });
    segment.clock.advance(2900);
    expect(showVipHolders(a, b)).toBe('X.');
  });

  it('requests the relay only once and stops waiting after three seconds', () => {
    const { segment, a, b } = electMaster({ advertIntervalMs: 100 });
    b.isSupervised = true;
    a.loop.handleMessage(YIELD);
    segment.clock.advance(2999);
    expect(showVipHolders(a, b)).toBe('X.');
    segment.clock.advance(1);
    expect(showVipHolders(a, b)).toBe('.X');
    expect(b.notifications.filter(({ type }) => type === 'relay').length).toBe(1);
  });

  it('announces the VIPs again after the old MASTER has stepped down', () => {
    const { segment, a, b } = electMaster();
    a.loop.handleMessage(YIELD);
    segment.clock.advance(700);
    const before = b.frames.frames.length;
    segment.clock.advance(250);
    expect(b.frames.frames.length).toBe(before + 1);
  });

  it('is the BACKUP that is not held', () => {
    const segment = new Segment();
    const speakers = ['a', 'b', 'c'].map((director, index) => ({
      director,
      interface: 'eth1',
      source: address(`10.9.0.${index + 1}`),
      priority: 110 - index * 10,
    }));
    const config = configuration([instance({ speakers })]);
    const [a, b, c] = ['a', 'b', 'c'].map((name, index) => segment.host(name, `10.9.0.${index + 1}`, config));
    if (a === undefined || b === undefined || c === undefined) throw new Error('expected three hosts');
    segment.clock.advance(5000);
    const untilMs = segment.clock.now() + 15_000;
    b.loop.handleMessage({
      type: 'holds',
      holds: [{ instance: 'public', reason: 'failover to c', untilMs, endsAlone: false }],
    });
    a.loop.handleMessage(YIELD);
    segment.clock.advance(700);
    expect([showVipHolders(a, b, c), b.getReport().waitingFor]).toEqual(['..X', 'failover to c']);
    segment.clock.advance(20_000);
    expect([showVipHolders(a, b, c), b.getReport().waitingFor]).toEqual(['..X', null]);
  });
});

describe('with random packet loss and delays', () => {
  const track = { ...instance().track, scripts: [{ name: 'x', weight: -50 }] };
  const script = (x: 'up' | 'down') => ({ type: 'tracking', scripts: { x }, services: {} }) as const;
  const ACTS: Readonly<Record<string, (a: Host, b: Host) => void>> = {
    nothing: () => undefined,
    'yield a': (a) => a.loop.handleMessage(YIELD),
    'yield b': (_a, b) => b.loop.handleMessage(YIELD),
    'relay ready': (_a, b) => b.loop.handleMessage(READY),
    'script down': (a) => a.loop.handleMessage(script('down')),
    'script up': (a) => a.loop.handleMessage(script('up')),
  };
  const turn = fc.record({
    advanceMs: fc.integer({ min: 0, max: 700 }),
    cut: fc.subarray(['a', 'b']),
    act: fc.constantFrom(...Object.values(ACTS)),
  });

  it('at least one director has the VIP at every moment of a hand-over', { timeout: 300_000 }, async () => {
    await fc.assert(
      fc.property(fc.boolean(), fc.array(turn, { maxLength: 30 }), (isSupervised, turns) => {
        const { segment, a, b } = electMaster({ track, advertIntervalMs: 200 }, 15_000);
        b.isSupervised = isSupervised;
        for (const { advanceMs, cut, act } of turns) {
          segment.lan.cut.clear();
          for (const name of cut) segment.lan.cut.add(name);
          act(a, b);
          for (let passed = 0; passed < advanceMs; passed += 10) {
            segment.clock.advance(10);
            expect(showVipHolders(a, b)).not.toBe('..');
          }
        }
      }),
    );
  });
});
