import { describe, expect, it } from 'vitest';
import { MasterRecordStore } from '../../../../src/agent/vrrp/process/master-record-store.ts';
import { masterDownMs, PROBE_ROUND_MS } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import { encodeAdvertisement } from '../../../../src/agent/wire/vrrp.ts';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import { address, configuration, instance, vip } from '../protocol/config-fixtures.ts';
import { type Host, Segment } from './simulated-segment.ts';

const VIP = '10.9.0.100';
const DOWN = masterDownMs(3, 100, 1000);

function createPair(
  more: Partial<InstanceConfig> = {},
  config = configuration([instance(more)]),
): { segment: Segment; a: Host; b: Host } {
  const segment = new Segment();
  const a = segment.host('a', '10.9.0.1', config);
  const b = segment.host('b', '10.9.0.2', config);
  return { segment, a, b };
}

/** Starts two directors and waits until a is MASTER. */
function electMaster(
  more: Partial<InstanceConfig> = {},
  config?: Parameters<typeof createPair>[1],
): ReturnType<typeof createPair> {
  const all = createPair(more, config);
  all.segment.clock.advance(5000);
  expect(all.a.getReport().state).toBe('MASTER');
  expect(all.b.getReport().state).toBe('BACKUP');
  return all;
}

const countVipHolders = (...hosts: readonly Host[]): number => hosts.filter((host) => host.has(VIP)).length;

describe('election', () => {
  it('makes the higher priority MASTER, which announces the VIP five times', () => {
    const { a, b } = electMaster();
    expect([a.has(VIP), b.has(VIP)]).toEqual([true, false]);
    expect(a.announced().length).toBe(5);
    expect(b.getReport()).toMatchObject({ master: '10.9.0.1', advertsSent: 0 });
    expect(a.getReport().cause).toBe('no advertisements from another MASTER');
  });

  it('works with multicast', () => {
    const { segment } = electMaster({ transport: 'multicast' });
    expect(new Set(segment.lan.sent.map(({ destination }) => destination))).toEqual(new Set(['224.0.0.18']));
  });

  it('works with version 2 and a password, and drops and counts packets with a wrong password', () => {
    const pass = (value: string): Partial<InstanceConfig> => ({
      version: 2,
      authentication: { pass: { source: 'literal', value } },
    });
    electMaster(pass('s3cret'));
    const segment = new Segment();
    segment.host('a', '10.9.0.1', configuration([instance(pass('s3cret'))]));
    const b = segment.host('b', '10.9.0.2', configuration([instance(pass('other'))]));
    segment.clock.advance(10_000);
    expect(b.getReport().state).toBe('MASTER');
    expect(b.getReport().dropped['password']).toBeGreaterThan(3);
    expect(b.lines.filter((line) => line.includes('dropping VRRP packets')).length).toBe(1);
  });

  it('sends advertisements on a fixed schedule without drift', () => {
    const { segment } = electMaster();
    const before = segment.lan.sent.length;
    segment.clock.advance(100_000);
    const offsets = segment.lan.sent.map(({ atMs }) => atMs - segment.lan.sent[0].atMs);
    expect(offsets).toEqual(Array.from({ length: before + 100 }, (_, index) => expect.closeTo(index * 1000, 3)));
  });
});

describe('losing the MASTER', () => {
  it('after a crash, the BACKUP takes over within master_down', () => {
    const { segment, b } = electMaster();
    segment.lan.cut.add('a');
    const last = segment.lan.sent.at(-1)?.atMs ?? 0;
    segment.clock.advanceTo(last + DOWN - 1);
    expect(b.getReport().state).toBe('BACKUP');
    segment.clock.advance(1);
    expect(b.getReport()).toMatchObject({ state: 'MASTER', cause: '10.9.0.1 stopped advertising' });
  });

  it('after a stop, the BACKUP receives priority 0 and waits only for its skew time', async () => {
    const { segment, a, b } = electMaster();
    const stopped = a.loop.stop(true);
    segment.clock.advance(610);
    expect(b.getReport().state).toBe('MASTER');
    expect(countVipHolders(a, b)).toBe(1);
    await stopped;
  });

  it('after a split brain, the lower priority releases the VIP and the winner announces it again', () => {
    const { segment, a, b } = electMaster();
    segment.lan.cut.add('a');
    segment.clock.advance(10_000);
    expect(countVipHolders(a, b)).toBe(2);
    const before = a.frames.frames.length;
    segment.lan.cut.delete('a');
    segment.clock.advance(1000);
    expect([a.getReport().state, b.getReport().state, countVipHolders(a, b)]).toEqual(['MASTER', 'BACKUP', 1]);
    segment.clock.advance(6000);
    expect(a.frames.frames.length).toBeGreaterThan(before);
  });

  it.each([
    [{}, true],
    [{ answerLowerPriority: false }, false],
  ])('with %j, the winner of a split brain sends an extra advertisement: %s', (settings, answers) => {
    const { segment, a, b } = electMaster(settings);
    segment.lan.cut.add('a');
    segment.clock.advance(10_000);
    const before = a.getReport().advertsSent;
    segment.lan.cut.delete('a');
    segment.clock.advance(1000);
    expect(b.getReport().state).toBe('BACKUP');
    expect(a.getReport().advertsSent - before > 1).toBe(answers);
  });

  it('a returning director preempts only if preempt is enabled', () => {
    for (const preempt of [false, true]) {
      const { segment, b } = electMaster({ preempt });
      segment.lan.cut.add('a');
      segment.clock.advance(10_000);
      const again = new Segment();
      const config = configuration([instance({ preempt })]);
      const c = again.host('b', '10.9.0.2', config);
      again.clock.advance(5000);
      const late = again.host('a', '10.9.0.1', config);
      again.clock.advance(10_000);
      expect([late.getReport().state, c.getReport().state]).toEqual(
        preempt ? ['MASTER', 'BACKUP'] : ['BACKUP', 'MASTER'],
      );
      expect(b.getReport().state).toBe('MASTER');
    }
  });
});

describe('the report of received packets', () => {
  it('has the time and priority of the last advertisement, even after the sender stops', () => {
    const { segment, a, b } = electMaster();
    expect(a.getReport()).toMatchObject({ source: '10.9.0.1', lastAdvert: null, lastDropped: {} });
    segment.clock.advance(1000);
    const { lastAdvert } = b.getReport();
    expect(lastAdvert).toMatchObject({ source: '10.9.0.1', priority: 110 });
    expect(segment.clock.wall() - (lastAdvert?.at ?? 0)).toBeLessThan(1000);
    segment.lan.cut.add('a');
    segment.clock.advance(10_000);
    expect(b.getReport().lastAdvert).toEqual(lastAdvert);
  });

  it('has the last dropped packet per reason, and is cleared when the instance is removed', () => {
    const pass = (value: string): Partial<InstanceConfig> => ({
      version: 2,
      authentication: { pass: { source: 'literal', value } },
    });
    const segment = new Segment();
    segment.host('a', '10.9.0.1', configuration([instance(pass('s3cret'))]));
    const b = segment.host('b', '10.9.0.2', configuration([instance(pass('other'))]));
    segment.clock.advance(10_000);
    expect(b.getReport()).toMatchObject({ lastAdvert: null, lastDropped: { password: { source: '10.9.0.1' } } });
    b.loop.configure(configuration([]), 'b');
    b.loop.configure(configuration([instance(pass('other'))]), 'b');
    expect(b.getReport().lastDropped).toEqual({});
  });
});

describe('a step-down request', () => {
  it.each([false, true])('hands over the role and does not take it back (preempt: %s)', (preempt) => {
    const { segment, a, b } = electMaster({ preempt });
    a.loop.handleMessage({ type: 'yield', instance: 'public' });
    segment.clock.advance(610);
    expect(a.getReport()).toMatchObject({
      state: 'BACKUP',
      cause: 'handed over (manual or automatic failover): 10.9.0.2 advertises priority 100, local priority is 110',
    });
    segment.clock.advance(30_000);
    expect([a.getReport().state, b.getReport().state, countVipHolders(a, b)]).toEqual(['BACKUP', 'MASTER', 1]);
  });

  it('is ignored for an unknown instance or a BACKUP', () => {
    const { b } = electMaster();
    b.loop.handleMessage({ type: 'yield', instance: 'public' });
    b.loop.handleMessage({ type: 'yield', instance: 'nobody' });
    expect(b.getReport().state).toBe('BACKUP');
    expect(b.lines.filter((line) => line.startsWith('error'))).toEqual([]);
  });
});

describe('VIPs', () => {
  it('expire about master_down plus one second after the process stops', () => {
    const { segment, a } = electMaster();
    segment.clock.advance(60_000);
    expect(a.kernel.addresses().find((candidate) => candidate.address === VIP)?.validSeconds).toBeGreaterThanOrEqual(4);
    void a.loop.stop(false);
    segment.clock.advance(3900);
    expect(a.has(VIP)).toBe(true);
    segment.clock.advance(1200);
    expect(a.has(VIP)).toBe(false);
  });

  it('are restored after deletion, but only on the MASTER', () => {
    const { a, b } = electMaster();
    a.kernel.remove({ interface: 'eth1', address: address(VIP), prefixLength: 32 });
    expect(a.has(VIP)).toBe(true);
    expect(b.has(VIP)).toBe(false);
  });

  it('go on the interface whose network contains them, unless an interface is configured', () => {
    const vips = [vip(VIP), vip('10.9.1.100'), vip('192.0.2.1'), vip('10.9.0.101', { interface: 'eth2' })];
    const { a } = electMaster({ vips });
    const where = new Map(a.kernel.addresses().map((item) => [item.address, item.ifindex]));
    expect(vips.map((vipConfig) => where.get(vipConfig.address))).toEqual([2, 3, 2, 3]);
  });

  it('held without VRRP are renewed and restored, and are removed on stop', () => {
    const config = configuration([], { directors: [{ name: 'a', dips: [{ interface: 'eth1', address: address('10.9.0.1') }], vips: [vip('10.9.1.2')], ssh: {}, sysctl: {} }] }); // biome-ignore format: short
    const segment = new Segment();
    const a = segment.host('a', '10.9.0.1', config);
    segment.clock.advance(600_000);
    expect(a.kernel.addresses().find((candidate) => candidate.address === '10.9.1.2')).toMatchObject({
      ifindex: 3,
      prefixLength: 32,
    });
    a.kernel.remove({ interface: 'eth2', address: address('10.9.1.2'), prefixLength: 32 });
    expect(a.has('10.9.1.2')).toBe(true);
    void a.loop.stop(true);
    expect(a.has('10.9.1.2')).toBe(false);
  });
});

describe('adoption after a restart', () => {
  it('continues as MASTER immediately if the VIPs were renewed recently', () => {
    const { segment, a, b } = electMaster();
    void a.loop.stop(false);
    segment.clock.advance(2500);
    const again = segment.host('a', '10.9.0.1', configuration([instance()]), a.kernel);
    expect(again.getReport().state).toBe('MASTER');
    segment.clock.advance(30_000);
    expect([again.getReport().state, b.getReport().state, b.transitions.length]).toEqual(['MASTER', 'BACKUP', 1]);
  });

  it.each([20, 100, 150, 250, 400])('follows the last advertisement at an interval of %i ms', (advertIntervalMs) => {
    const config = configuration([instance({ advertIntervalMs })]);
    const restart = (atMs, downMs) => {
      const [segment, masterRecords] = [new Segment(), new MasterRecordStore()];
      const start = (kernel) => segment.host('a', '10.9.0.1', config, kernel, (own) => ({ ...own, masterRecords }));
      const a = start();
      segment.clock.advance(atMs);
      void a.loop.stop(false);
      segment.clock.advance(downMs);
      return start(a.kernel).getReport().state;
    };
    // The VIPs are renewed every 500 ms, so the restarts are spread over that time.
    const times = Array.from({ length: 10 }, (_, index) => 5000 + 50 * index);
    expect(times.map((atMs) => restart(atMs, 1.9 * advertIntervalMs))).toEqual(times.map(() => 'MASTER'));
    expect(times.map((atMs) => restart(atMs, 3 * advertIntervalMs))).toEqual(times.map(() => 'BACKUP'));
  });

  it('ignores the start state of scripts and stays MASTER until one fails', () => {
    const script = { name: 'x', run: ['/bin/x'], intervalMs: 1000, timeoutMs: 1000, weight: 0, reverse: false, rise: 1, fall: 1, user: 'nobody', start: 'down' as const }; // biome-ignore format: short
    const track = { interfaces: [], scripts: [{ name: 'x', weight: 0 }], services: [], files: [] };
    const config = configuration([instance({ track })], { scripts: [script] });
    const reportScript = (host: Host, state: 'up' | 'down' | 'unknown') =>
      host.loop.handleMessage({ type: 'tracking', scripts: { x: state }, services: {}, files: {} });
    const { segment, a } = createPair({}, config);
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause: 'tracked script x is down' });
    reportScript(a, 'up');
    segment.clock.advance(5000);
    expect(a.getReport().state).toBe('MASTER');
    void a.loop.stop(false);
    const again = segment.host('a', '10.9.0.1', config, a.kernel);
    expect(again.getReport().state).toBe('MASTER');
    reportScript(again, 'unknown');
    segment.clock.advance(1000);
    expect(again.getReport().state).toBe('MASTER');
    reportScript(again, 'down');
    expect(again.getReport()).toMatchObject({ state: 'MASTER', handingOver: { cause: 'tracked script x is down' } });
  });

  it('waits one interval if the VIPs are stale, and releases them to a successor', () => {
    const { segment, a, b } = electMaster();
    void a.loop.stop(false);
    segment.clock.advance(DOWN + 500);
    expect(b.getReport().state).toBe('MASTER');
    const again = segment.host('a', '10.9.0.1', configuration([instance()]), a.kernel);
    expect(again.getReport().state).toBe('BACKUP');
    segment.clock.advance(1000);
    expect([again.getReport().state, again.has(VIP), b.getReport().state]).toEqual(['BACKUP', false, 'MASTER']);
  });
});

describe('the start gate', () => {
  const service = { name: 's' } as never;
  it('keeps the instance BACKUP until the link has been up for the configured time', () => {
    const { segment, a } = createPair({ startAfter: { linkUpMs: 20_000, verdicts: false } });
    segment.clock.advance(19_000);
    expect(a.getReport()).toMatchObject({ state: 'BACKUP', waitingFor: 'interface eth1 to be up for 20000 ms' });
    segment.clock.advance(3000);
    expect(a.getReport()).toMatchObject({ state: 'MASTER', waitingFor: null });
  });

  it('waits at most 10 s for the first health check results if there are services', () => {
    const config = configuration([instance()], { services: [service] });
    const { segment, a } = createPair({}, config);
    segment.clock.advance(9500);
    expect(a.getReport()).toMatchObject({ state: 'BACKUP', waitingFor: 'the first health check results' });
    segment.clock.advance(2000);
    expect(a.getReport().state).toBe('MASTER');
    const early = createPair({}, config);
    early.a.loop.handleMessage({ type: 'ready' });
    early.segment.clock.advance(3700);
    expect(early.a.getReport().state).toBe('MASTER');
  });
});

describe('trackers', () => {
  const track = (weight: number): Partial<InstanceConfig> => ({
    track: { interfaces: [], scripts: [{ name: 'x', weight }], services: [], files: [] },
  });
  const reportScript = (host: Host, state: 'up' | 'down'): void =>
    host.loop.handleMessage({ type: 'tracking', scripts: { x: state }, services: {} });

  it('with weight 0 cause FAULT when down, and the peer takes over immediately', () => {
    const { segment, a, b } = createPair(track(0));
    reportScript(a, 'up');
    reportScript(b, 'up');
    segment.clock.advance(5000);
    reportScript(a, 'down');
    expect(a.getReport()).toMatchObject({ state: 'MASTER', handingOver: { cause: 'tracked script x is down' } });
    segment.clock.advance(700);
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause: 'tracked script x is down' });
    expect([b.getReport().state, countVipHolders(a, b)]).toEqual(['MASTER', 1]);
    reportScript(a, 'up');
    expect(a.getReport().state).toBe('BACKUP');
  });

  it('with a weight move the role to the peer and back if preempt is enabled', () => {
    const { segment, a, b } = createPair({ ...track(-20), preempt: true });
    reportScript(a, 'up');
    reportScript(b, 'up');
    segment.clock.advance(5000);
    reportScript(a, 'down');
    expect(a.getReport()).toMatchObject({ state: 'MASTER', priority: 90, basePriority: 110 });
    segment.clock.advance(6000);
    expect([a.getReport().state, b.getReport().state]).toEqual(['BACKUP', 'MASTER']);
    reportScript(a, 'up');
    segment.clock.advance(6000);
    expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  });

  it.each<[string, Partial<InstanceConfig['track']>, (host: Host, isDown: boolean) => void]>([
    [
      'an interface',
      { interfaces: [{ name: 'eth2', weight: -20 }] },
      ({ kernel }, isDown) => kernel.setLink({ index: 3, name: 'eth2', running: !isDown }),
    ],
    [
      'a service',
      { services: [{ name: 'http', weight: -20 }] },
      ({ loop }, isDown) =>
        loop.handleMessage({ type: 'tracking', scripts: {}, services: { http: isDown ? 'down' : 'up' }, files: {} }),
    ],
    [
      'a file',
      { files: [{ path: '/run/hold', weight: -20 }] },
      ({ loop }, isDown) =>
        loop.handleMessage({
          type: 'tracking',
          scripts: {},
          services: {},
          files: { '/run/hold': isDown ? 'down' : 'up' },
        }),
    ],
  ])('tracking %s with a weight moves the VIP to the peer and back', (_name, some, setTrackerDown) => {
    const tracked = { interfaces: [], scripts: [], services: [], files: [], ...some };
    const { segment, a, b } = createPair({ track: tracked, preempt: true });
    for (const host of [a, b]) setTrackerDown(host, false);
    segment.clock.advance(5000);
    setTrackerDown(a, true);
    expect(a.getReport()).toMatchObject({ state: 'MASTER', priority: 90, trackers: [{ weight: -20, isDown: true }] });
    segment.clock.advance(6000);
    expect([a.getReport().state, b.getReport().state, countVipHolders(a, b)]).toEqual(['BACKUP', 'MASTER', 1]);
    setTrackerDown(a, false);
    segment.clock.advance(6000);
    expect([a.getReport().state, b.getReport().state, countVipHolders(a, b)]).toEqual(['MASTER', 'BACKUP', 1]);
  });

  it('an existing file with weight 0 causes FAULT, and a message without file states changes nothing', () => {
    const files = [{ path: '/run/hold', weight: 0 }];
    const { segment, a, b } = createPair({ track: { interfaces: [], scripts: [], services: [], files } });
    for (const { loop } of [a, b])
      loop.handleMessage({ type: 'tracking', scripts: {}, services: {}, files: { '/run/hold': 'up' } });
    segment.clock.advance(5000);
    a.loop.handleMessage({ type: 'tracking', scripts: {}, services: {}, files: { '/run/hold': 'down' } });
    segment.clock.advance(1000);
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause: 'tracked file /run/hold exists' });
    expect(b.getReport()).toMatchObject({ state: 'MASTER', transitions: 2 });
    b.loop.handleMessage({ type: 'tracking', scripts: {}, services: {} });
    segment.clock.advance(1000);
    expect(b.getReport().state).toBe('MASTER');
  });

  it('preempt_delay keeps a lower-priority MASTER for the configured time', () => {
    const { segment, a, b } = createPair({ ...track(-20), preempt: true, preemptDelayMs: 30_000 });
    reportScript(a, 'up');
    reportScript(b, 'up');
    segment.clock.advance(5000);
    reportScript(a, 'down');
    segment.clock.advance(30_000);
    expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
    segment.clock.advance(DOWN);
    expect([a.getReport().state, b.getReport().state]).toEqual(['BACKUP', 'MASTER']);
  });

  it('preempt_delay restarts after a fault', () => {
    const { segment, a, b } = electMaster({ preempt: true, preemptDelayMs: 30_000 });
    const link = (running: boolean) => a.kernel.setLink({ index: 2, name: 'eth1', running });
    link(false);
    segment.clock.advance(5000);
    link(true);
    segment.clock.advance(25_000);
    link(false);
    segment.clock.advance(10_000);
    link(true);
    segment.clock.advance(29_000);
    expect([a.getReport().state, b.getReport().state]).toEqual(['BACKUP', 'MASTER']);
    segment.clock.advance(1000 + DOWN);
    expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  });

  it('an unknown state after a supervisor restart changes nothing', () => {
    const { segment, a } = createPair(track(0));
    reportScript(a, 'up');
    segment.clock.advance(5000);
    a.loop.handleMessage({ type: 'tracking', scripts: { x: 'unknown' }, services: {} });
    segment.clock.advance(5000);
    expect(a.getReport().state).toBe('MASTER');
  });

  it('the instance enters FAULT when its link goes down and BACKUP when it comes up', () => {
    const { segment, a, b } = electMaster();
    a.kernel.setLink({ index: 2, name: 'eth1', running: false });
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause: 'interface eth1 is down' });
    segment.clock.advance(5000);
    expect(b.getReport().state).toBe('MASTER');
    a.kernel.setLink({ index: 2, name: 'eth1' });
    expect(a.getReport().state).toBe('BACKUP');
  });

  it('a missing source address causes FAULT unless it returns within 200 ms', () => {
    const { segment, a } = electMaster();
    const own = { interface: 'eth1', address: address('10.9.0.1'), prefixLength: 24 };
    a.kernel.remove(own);
    segment.clock.advance(199);
    a.kernel.add({ ...own, scope: 'global', label: null, broadcast: null, validSeconds: null });
    segment.clock.advance(5_000);
    expect(a.getReport().state).toBe('MASTER');
    a.kernel.remove(own);
    segment.clock.advance(199);
    expect(a.getReport().state).toBe('MASTER');
    segment.clock.advance(1);
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause: 'address 10.9.0.1 is not on interface eth1' });
  });
});

describe('a stall', () => {
  const lines = (host: Host): string[] => host.lines.filter((line) => line.includes('did not run'));

  it('of a MASTER is measured and logged, and the MASTER steps down before sending', () => {
    const { segment, a, b } = electMaster();
    segment.lan.cut.add('b');
    const sent = segment.lan.sent.length;
    segment.clock.stall(8000);
    segment.clock.advance(0);
    expect(a.getReport()).toMatchObject({ state: 'BACKUP', advertsSent: sent });
    expect(a.getReport().cause).toMatch(
      /^VRRP process stalled: no advertisement sent for 8\d\d\d ms, longer than master_down \(3570 ms\)$/,
    );
    expect(a.loop.report().latenessMs.worst).toBeGreaterThan(7000);
    expect(lines(a)).toEqual([expect.stringMatching(/^warning the VRRP process did not run for [78]\d\d\d ms /)]);
    segment.clock.advance(50);
    expect(lines(b)).toHaveLength(1);
  });

  describe('of a whole machine that is BACKUP', () => {
    function pauseBackup() {
      const segment = new Segment();
      const b = segment.host('b', '10.9.0.2', configuration([instance()]));
      const [source, destination] = [address('10.9.0.1'), address('10.9.0.2')];
      const master = segment.lan
        .host('master')
        .open(
          { interface: 'eth1', family: 4, source, transport: 'unicast', group: address('224.0.0.18') },
          { onPacket: () => undefined, onError: () => undefined },
        );
      const advertisement = { version: 3, vrid: 51, priority: 110, addresses: [address(VIP)], advertIntervalMs: 1000, authentication: null } as const; // biome-ignore format: short
      const advertise = () =>
        master.send(encodeAdvertisement(advertisement, 'pseudo-header', { source, destination }), destination);
      for (let count = 0; count < 5; count++) {
        segment.clock.advance(1000);
        advertise();
      }
      segment.clock.stall(8000);
      segment.clock.advance(49);
      return { segment, b, advertise };
    }

    it('causes no takeover if the held advertisements arrive just after it', () => {
      const { segment, b, advertise } = pauseBackup();
      advertise();
      segment.clock.advance(1000);
      expect(b.getReport()).toMatchObject({ state: 'BACKUP', advertsSent: 0 });
    });

    it('delays the takeover from a dead MASTER only once', () => {
      const { segment, b } = pauseBackup();
      expect(b.getReport().state).toBe('BACKUP');
      segment.clock.stall(8000);
      segment.clock.advance(0);
      expect(b.getReport().state).toBe('MASTER');
    });
  });

  it('is measured even if a packet from the successor is read before the timer fires', () => {
    const { segment, a } = electMaster();
    const successor = segment.lan.host('successor').open(
      {
        interface: 'eth1',
        family: 4,
        source: address('10.9.0.2'),
        transport: 'unicast',
        group: address('224.0.0.18'),
      },
      { onPacket: () => undefined, onError: () => undefined },
    );
    segment.lan.cut.add('b');
    segment.clock.stall(8000);
    const advertisement = { version: 3, vrid: 51, priority: 100, addresses: [address(VIP)], advertIntervalMs: 1000, authentication: null } as const; // biome-ignore format: short
    const endpoints = { source: address('10.9.0.2'), destination: address('10.9.0.1') };
    successor.send(encodeAdvertisement(advertisement, 'pseudo-header', endpoints), address('10.9.0.1'));
    expect(a.getReport()).toMatchObject({ state: 'BACKUP', master: '10.9.0.2' });
    expect(a.loop.report().latenessMs.last).toBeGreaterThan(7000);
    segment.clock.advance(0);
    expect(lines(a)).toHaveLength(1);
  });

  it('shorter than an interval is measured but not logged, and changes no state', () => {
    const { segment, a } = electMaster();
    segment.clock.stall(1500);
    segment.clock.advance(0);
    expect(a.loop.report().latenessMs.last).toBeCloseTo(930, 0);
    expect([a.getReport().state, lines(a)]).toEqual(['MASTER', []]);
  });
});

describe('a sync group', () => {
  const speakers = [
    { director: 'a', interface: 'eth2', source: address('10.9.1.1'), priority: 110 },
    { director: 'b', interface: 'eth2', source: address('10.9.1.2'), priority: 100 },
  ];
  const both = configuration(
    [instance(), instance({ name: 'inside', vrid: 52, vips: [vip('10.9.1.100')], speakers })],
    {
      syncGroups: [{ name: 'g', members: ['public', 'inside'], notify: instance().notify, alert: false }],
    },
  );
  const states = (host: Host): string[] => [host.getReport('public').state, host.getReport('inside').state];

  it('becomes MASTER with all members together', () => {
    const { segment, a, b } = createPair({}, both);
    segment.clock.advance(5000);
    expect([states(a), states(b)]).toEqual([['MASTER', 'MASTER'], ['BACKUP', 'BACKUP']]); // biome-ignore format: short
  });

  it('fails over completely when one member has a fault', () => {
    const { segment, a, b } = createPair({}, both);
    segment.clock.advance(5000);
    a.kernel.setLink({ index: 3, name: 'eth2', running: false });
    expect(states(a)).toEqual(['MASTER', 'FAULT']);
    segment.clock.advance(4000);
    expect(states(a)).toEqual(['FAULT', 'FAULT']);
    expect(a.getReport('public').cause).toBe('inside of sync group g has a fault: interface eth2 is down');
    segment.clock.advance(1000);
    expect(states(b)).toEqual(['MASTER', 'MASTER']);
    a.kernel.setLink({ index: 3, name: 'eth2' });
    segment.clock.advance(20_000);
    expect([states(a), states(b)]).toEqual([['BACKUP', 'BACKUP'], ['MASTER', 'MASTER']]); // biome-ignore format: short
  });

  it('fails over completely when a tracker of one member lowers the priority', () => {
    const track = { interfaces: [], scripts: [{ name: 'x', weight: -20 }], services: [], files: [] };
    const [open, inside] = both.instances as [InstanceConfig, InstanceConfig];
    const { segment, a, b } = createPair({}, { ...both, instances: [{ ...open, track, preempt: true }, inside] });
    const reportScript = (state: 'up' | 'down') =>
      a.loop.handleMessage({ type: 'tracking', scripts: { x: state }, services: {} });
    b.loop.handleMessage({ type: 'tracking', scripts: { x: 'up' }, services: {} });
    reportScript('up');
    segment.clock.advance(5000);
    reportScript('down');
    expect(a.getReport('inside').priority).toBe(90);
    segment.clock.advance(6000);
    expect([states(a), states(b)]).toEqual([['BACKUP', 'BACKUP'], ['MASTER', 'MASTER']]); // biome-ignore format: short
    reportScript('up');
    segment.clock.advance(6000);
    expect([states(a), states(b)]).toEqual([['MASTER', 'MASTER'], ['BACKUP', 'BACKUP']]); // biome-ignore format: short
  });

  it('is handed over completely on request and is not taken back', () => {
    const { segment, a, b } = createPair({}, both);
    segment.clock.advance(5000);
    a.loop.handleMessage({ type: 'yield', instance: 'inside' });
    segment.clock.advance(610);
    expect(states(a)).toEqual(['BACKUP', 'BACKUP']);
    segment.clock.advance(10_000);
    expect([states(a), states(b)]).toEqual([['BACKUP', 'BACKUP'], ['MASTER', 'MASTER']]); // biome-ignore format: short
  });

  it('is adopted completely even if one member has lost its VIP', () => {
    const { segment, a } = createPair({}, both);
    segment.clock.advance(5000);
    void a.loop.stop(false);
    a.kernel.remove({ interface: 'eth2', address: address('10.9.1.100'), prefixLength: 32 });
    const again = segment.host('a', '10.9.0.1', both, a.kernel);
    expect(states(again)).toEqual(['MASTER', 'MASTER']);
    segment.clock.advance(PROBE_ROUND_MS);
    expect(again.has('10.9.1.100')).toBe(true);
  });
});

describe('a new configuration', () => {
  it('changes the VIPs of a MASTER in place', () => {
    const { segment, a, b } = electMaster();
    const after = configuration([instance({ vips: [vip('10.9.0.101')] })]);
    a.loop.configure(after, 'a');
    segment.clock.advance(PROBE_ROUND_MS);
    expect([a.has(VIP), a.has('10.9.0.101'), a.getReport().state]).toEqual([false, true, 'MASTER']);
    segment.clock.advance(10_000);
    expect(a.transitions.length).toBe(2);
    expect(b.lines.filter((line) => line.includes('the peer advertises VIPs')).length).toBe(1);
  });

  it('changes nothing if it is identical', () => {
    const { a } = electMaster();
    const before = a.getReport();
    a.loop.configure(configuration([instance()]), 'a');
    expect(a.getReport()).toEqual(before);
  });

  it('stops a removed instance, which sends priority 0 and releases its VIP', () => {
    const { segment, a, b } = electMaster();
    a.loop.configure(configuration([]), 'a');
    expect([a.loop.report().instances, a.has(VIP)]).toEqual([[], false]);
    segment.clock.advance(610);
    expect(b.getReport().state).toBe('MASTER');
  });

  it('with another VRID and other VIPs sends priority 0 for the old VRID and starts the new instance', () => {
    const { segment, a, b } = electMaster();
    segment.lan.sent.length = 0;
    const vips = [vip('10.9.0.101')];
    a.loop.configure(configuration([instance({ vrid: 99, version: 2, vips })]), 'a');
    expect(Buffer.from(segment.lan.sent[0]?.payload ?? []).toString('hex')).toMatch(/^313300/);
    expect(a.getReport()).toMatchObject({ vrid: 99, state: 'BACKUP' });
    segment.clock.advance(610);
    expect(b.getReport().state).toBe('MASTER');
  });

  it.each<[string, Partial<InstanceConfig>]>([
    ['version', { version: 2 }],
    ['VRID', { vrid: 99 }],
    ['transport', { transport: 'multicast' }],
    ['password and version', { version: 2, authentication: { pass: { source: 'literal', value: 'new' } } }],
  ])(
    'with another %s causes no failover and no second MASTER if the BACKUP is held and changed first',
    (_what, more) => {
      const { segment, a, b } = electMaster();
      const after = configuration([instance(more)]);
      b.loop.handleMessage({
        type: 'holds',
        holds: [{ instance: 'public', reason: 'x', untilMs: null, endsAlone: false }],
      });
      b.loop.configure(after, 'b');
      expect(b.getReport().master).toBeNull();
      segment.clock.advance(20_000);
      expect([countVipHolders(a, b), a.getReport().state, b.getReport().state]).toEqual([1, 'MASTER', 'BACKUP']);
      segment.lan.sent.length = 0;
      a.loop.configure(after, 'a');
      expect(a.has(VIP)).toBe(true);
      segment.clock.advance(1_000);
      expect(b.getReport().master).toBe('10.9.0.1');
      b.loop.handleMessage({ type: 'holds', holds: [] });
      segment.clock.advance(20_000);
      expect([a.getReport().state, b.getReport().state, countVipHolders(a, b)]).toEqual(['MASTER', 'BACKUP', 1]);
      expect(a.transitions.length).toBe(2);
      segment.lan.cut.add('a');
      segment.clock.advance(DOWN + 1_100);
      expect(b.getReport().state).toBe('MASTER');
    },
  );

  it('with another version and no hold causes two MASTERs until both directors have it', () => {
    const { segment, a, b } = electMaster();
    b.loop.configure(configuration([instance({ version: 2 })]), 'b');
    segment.clock.advance(20_000);
    expect([countVipHolders(a, b), a.getReport().state, b.getReport().state]).toEqual([2, 'MASTER', 'MASTER']);
    a.loop.configure(configuration([instance({ version: 2 })]), 'a');
    segment.clock.advance(2_000);
    expect([countVipHolders(a, b), a.getReport().state, b.getReport().state]).toEqual([1, 'MASTER', 'BACKUP']);
  });

  it('is rejected if it is invalid, and the old one stays active', () => {
    const { segment, a } = electMaster();
    expect(() => a.loop.configure({} as never, 'a')).toThrow();
    segment.clock.advance(5000);
    expect(a.getReport().state).toBe('MASTER');
  });
});

describe('unexpected packets', () => {
  it('cause no state change (unknown sender, other VRID, malformed data)', () => {
    const { segment, a, b } = electMaster();
    const unknownSender = segment.lan.host('x').open(
      {
        interface: 'eth1',
        family: 4,
        source: address('10.9.0.66'),
        transport: 'unicast',
        group: address('224.0.0.18'),
      },
      { onPacket: () => undefined, onError: () => undefined },
    );
    const strong = Uint8Array.from(Buffer.from('3133ff0100640000' + '0a090064', 'hex'));
    for (const to of ['10.9.0.1', '10.9.0.2']) {
      unknownSender.send(strong, address(to));
      unknownSender.send(new Uint8Array(0), address(to));
      unknownSender.send(Uint8Array.from([0x31, 99, 255, 1]), address(to));
    }
    segment.clock.advance(5000);
    expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
    expect(a.getReport().dropped).toEqual({ 'unknown-source': 1 });
  });
});
