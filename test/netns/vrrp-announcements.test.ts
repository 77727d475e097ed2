/**
 * Tests gratuitous ARP and neighbour advertisements on the wire: their count, spacing and repetition, and that only a
 * MASTER sends them.
 */
// @module-tag root

import { afterEach, beforeEach, describe, expect, inject, it } from 'vitest';
import type { GarpConfig } from '../../src/model/config/schema/gratuitous-arp.ts';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { configuration, GARP, instance, instance6, vip } from '../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import type { CapturedAnnouncement } from './vrrp/frames.ts';
import { VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

let lan: VrrpLan;
let capture: PacketCapture;
const A = { source: '10.9.0.1', mac: '02:00:00:00:01:01' };
const B = { source: '10.9.0.2', mac: '02:00:00:00:01:02' };
const VIP = '10.9.0.100';
const garp = (overrides: Partial<GarpConfig>): GarpConfig => ({ ...GARP, again: 0, refreshMs: 0, ...overrides });

beforeEach(async () => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: [A.source, 'fd09::1'] });
  lan.addHost('b', { eth1: [B.source, 'fd09::2'] });
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

const start = (host: string, ...instances: InstanceConfig[]): Promise<VrrpAgent> =>
  new VrrpAgent(lan, host, configuration(instances)).start().connect();
const findAnnouncements = (mac: string, text?: string): CapturedAnnouncement[] =>
  capture.announcements.filter(
    (announcement) => announcement.mac === mac && (text === undefined || announcement.address === text),
  );

describe('a new MASTER', () => {
  it('sends the configured number of announcements immediately, after a delay, and at each refresh', async () => {
    const often = garp({ count: 3, againAfterMs: 700, again: 2, refreshMs: 1500, refreshCount: 4 });
    await (await start('a', instance({ advertIntervalMs: 100, garp: often }))).waitForState('MASTER');
    await waitUntil('the refresh is sent', () => findAnnouncements(A.mac, VIP).length >= 9);
    const [first, ...others] = findAnnouncements(A.mac, VIP).map(({ atMs }) => atMs);
    const after = others.map((atMs) => (atMs - (first ?? 0)) / 100).map(Math.round);
    expect(after.slice(0, 2)).toEqual([0, 0]);
    for (const tenths of after.slice(2, 4)) expect(tenths).toBeGreaterThanOrEqual(7);
    for (const tenths of after.slice(4, 8)) expect(tenths).toBeGreaterThanOrEqual(15);
  });

  it('keeps the minimum interval between announcements on an interface, across instances and families', async () => {
    const paced = { advertIntervalMs: 100, garp: garp({ count: 3, intervalMs: 200 }) };
    const four = instance({ ...paced, vips: [vip(VIP), vip('10.9.0.101')] });
    const a = await start('a', four, instance6({ ...paced, name: 'six' }));
    await a.waitForState('MASTER');
    await a.waitForState('MASTER', 'six');
    await waitUntil('three VIPs are announced three times', () => findAnnouncements(A.mac).length >= 9);
    const times = findAnnouncements(A.mac).map(({ atMs }) => atMs);
    // The sender spaces them by 200 ms, but a loaded machine can deliver them closer together.
    for (const [index, atMs] of times.slice(1).entries()) expect(atMs - (times[index] ?? atMs)).toBeGreaterThan(100);
    for (const text of [VIP, '10.9.0.101', 'fd09::100']) expect(findAnnouncements(A.mac, text).length).toBe(3);
  });

  it('announces each of 600 VIPs five times while it keeps advertising', async () => {
    const extraVips = Array.from({ length: 599 }, (_, index) => vip(`10.9.${4 + (index >> 8)}.${index & 255}`));
    const a = await start('a', instance({ advertIntervalMs: 100, extraVips, garp: garp({ count: 5 }) }));
    await a.waitForState('MASTER');
    const first = await capture.next(A.source, 0);
    await waitUntil('all VIPs are announced', () => findAnnouncements(A.mac).length >= 3000, 30_000);
    const counts = Map.groupBy(findAnnouncements(A.mac), (announcement) => announcement.address);
    expect([counts.size, ...new Set([...counts.values()].map(({ length }) => length))]).toEqual([600, 5]);
    const lastMs = findAnnouncements(A.mac).at(-1)?.atMs ?? 0;
    const gapMs = capture.longestGapMs(first.atMs, (await capture.next(A.source, lastMs)).atMs);
    console.log(
      `600 VIPs: ${(lastMs - first.atMs).toFixed(0)} ms until all were announced, longest gap ${gapMs.toFixed(0)} ms`,
    );
    expect(a.transitions.filter(({ from }) => from === 'MASTER')).toEqual([]);
  });
});

describe('a split brain', () => {
  const config = instance({
    advertIntervalMs: 500,
    garp: garp({ count: 1, lowerPriority: { count: 3, afterMs: 800 } }),
  });
  /** Disconnects b until both directors are MASTER, then reconnects it. */
  async function healSplitBrain(): Promise<{ readonly a: VrrpAgent; readonly b: VrrpAgent; readonly atMs: number }> {
    const a = await start('a', config);
    await a.waitForState('MASTER');
    const b = await start('b', config);
    await b.waitForState('BACKUP');
    lan.cut('b');
    await b.waitForState('MASTER');
    const atMs = Date.now();
    lan.heal('b');
    await b.waitForState('BACKUP');
    return { a, b, atMs };
  }

  it('makes the winner announce as soon as it heals, and again after the loser has stopped advertising', async () => {
    const { atMs } = await healSplitBrain();
    const since = (): CapturedAnnouncement[] =>
      findAnnouncements(A.mac, VIP).filter((announcement) => announcement.atMs > atMs);
    await waitUntil('the first round is sent', () => since().length >= 3);
    const first = since()[0]?.atMs ?? 0;
    const countLater = () => since().filter((announcement) => announcement.atMs > first + 700).length;
    await waitUntil('the second round is sent', () => countLater() >= 3);
    // If the loser's regular advertisement arrives first, the winner answers its final one with a fourth announcement.
    expect(since().length - countLater()).toBeOneOf([3, 4]);
    const lastOfB = Math.max(...findAnnouncements(B.mac).map((announcement) => announcement.atMs));
    expect(lastOfB).toBeLessThan(first);
    expect([lan.hasAddress('a', VIP), lan.hasAddress('b', VIP)]).toEqual([true, false]);
  });

  it('makes the winner announce every time it heals', async () => {
    const a = await start('a', config);
    await a.waitForState('MASTER');
    const b = await start('b', config);
    await b.waitForState('BACKUP');
    for (let round = 0; round < (inject('soak') ? 10 : 2); round++) {
      lan.cut('b');
      await b.waitForState('MASTER');
      const atMs = Date.now();
      lan.heal('b');
      await waitUntil('the winner announces', () =>
        findAnnouncements(A.mac, VIP).some((announcement) => announcement.atMs > atMs),
      );
      await b.waitForState('BACKUP');
    }
  });
});

describe('a MASTER that has lost the role', () => {
  it('drops its queued announcements after a stall', async () => {
    const paced = instance({ advertIntervalMs: 250, garp: garp({ count: 100, intervalMs: 100 }) });
    const a = await start('a', paced);
    await a.waitForState('MASTER');
    const b = await start('b', paced);
    await b.waitForState('BACKUP');
    await a.signal('SIGSTOP');
    await b.waitForState('MASTER');
    const resumedMs = Date.now();
    await a.signal('SIGCONT');
    await a.waitForState('BACKUP');
    await waitUntil(
      () => ['the new MASTER sends ten announcements', 'a:', ...a.lines, 'b:', ...b.lines].join('\n'),
      () => findAnnouncements(B.mac, VIP).length >= 10,
    );
    expect(findAnnouncements(A.mac, VIP).filter(({ atMs }) => atMs > resumedMs)).toEqual([]);
  });
});

describe('the VRRPv3 checksum over IPv4', () => {
  it.each(['pseudo-header', 'plain'] as const)(
    '%s: is sent as configured, and accepted by a director that sends the other form',
    async (checksum) => {
      const other = checksum === 'plain' ? 'pseudo-header' : 'plain';
      const a = await start('a', instance({ advertIntervalMs: 250, checksum }));
      await a.waitForState('MASTER');
      const b = await start('b', instance({ advertIntervalMs: 250, checksum: other }));
      await b.waitForState('BACKUP');
      await capture.next(A.source, (await capture.next(A.source, Date.now())).atMs + 1500);
      expect(b.instance()).toMatchObject({ state: 'BACKUP', master: A.source, dropped: {} });
      await a.stopPermanently();
      await b.waitForState('MASTER');
      expect(capture.last(A.source)?.checksum).toBe(checksum);
      expect((await capture.next(B.source, 0)).checksum).toBe(other);
    },
  );
});
