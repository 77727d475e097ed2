/**
 * Tests the planned hand-over between two VRRP processes. Kernel events show the order of the steps, and a third host
 * acts as a client.
 */
// @module-tag root
// @module-tag arping

import type { ChildProcess } from 'node:child_process';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { configuration, instance } from '../agent/vrrp/protocol/config-fixtures.ts';
import { retryBecause } from '../retry.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

let lan: VrrpLan;
let capture: PacketCapture;
const [A, B, VIP] = ['10.9.0.1', '10.9.0.2', '10.9.0.100'];
const YIELD = { type: 'yield', instance: 'public' } as const;
/** A reply takes under 10 ms on an idle machine, but much longer on a loaded one. */
const PING_TIMEOUT_SECONDS = 5;

beforeEach(async () => {
  lan = new VrrpLan();
  for (const [host, address] of [['a', A], ['b', B], ['c', '10.9.0.9']] as const) {
    lan.addHost(host, { eth1: address });
    // The same sysctls as on a real director.
    lan.exec(host, 'sysctl', '-qw', 'net.ipv4.conf.all.arp_ignore=1', 'net.ipv4.conf.all.arp_announce=2');
  } // biome-ignore format: a table
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

/** Starts both directors, with a as MASTER. */
async function electMaster(more: Partial<InstanceConfig> = {}): Promise<{ a: VrrpAgent; b: VrrpAgent }> {
  const config = configuration([instance(more)]);
  const a = await new VrrpAgent(lan, 'a', config).start().connect();
  await a.waitForState('MASTER');
  const b = await new VrrpAgent(lan, 'b', config).start().connect();
  await b.waitForState('BACKUP');
  await capture.next(A, 0);
  return { a, b };
}

const listVipHolders = (): string => ['a', 'b'].filter((host) => lan.hasAddress(host, VIP)).join();

interface VipEvent {
  readonly atMs: number;
  readonly what: string;
}

/** Collects the kernel's address events for the VIP on a host. The returned array grows as events arrive. */
function monitorVip(host: string): VipEvent[] {
  const events: VipEvent[] = [];
  let rest = '';
  lan.spawn(host, ['stdbuf', '-oL', 'ip', '-ts', '-o', 'monitor', 'address']).stdout?.on('data', (text: Buffer) => {
    const lines = (rest + text.toString()).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const [, at = '', deleted, on = ''] = /^\[(\S+)\] (Deleted )?\d+: (\S+) +inet 10\.9\.0\.100\//.exec(line) ?? [];
      if (at !== '') events.push({ atMs: Date.parse(at), what: `${on} ${deleted === undefined ? 'has' : 'lost'}` });
    }
  });
  return events;
}

/** Returns the MACs that answer an ARP request for the VIP. */
function listArpResponders(): string[] {
  const answers = lan.exec('c', 'sh', '-c', `arping -c 3 -w 3 -I eth1 ${VIP} || :`);
  return [...new Set([...answers.matchAll(/\[?((?:[0-9a-f]{2}:){5}[0-9a-f]{2})/gi)].map(([, mac = '']) => mac.toLowerCase()))]; // biome-ignore format: one expression
}

function getMac(host: string): string {
  return /link\/ether (\S+)/.exec(lan.ip(host, 'link show dev eth1'))?.[1] ?? '';
}

/**
 * Pings the VIP from host c every 10 ms.
 * @returns a function that stops the ping and returns the sent and lost counts
 */
async function startPing(): Promise<() => Promise<{ sent: number; lost: number }>> {
  const child: ChildProcess = lan.spawn('c', ['ping', '-i', '0.01', '-W', String(PING_TIMEOUT_SECONDS), VIP]);
  let text = '';
  child.stdout?.on('data', (more: Buffer) => {
    text += more.toString();
  });
  const count = (): number => text.split('bytes from').length - 1;
  await waitUntil('ping gets its first replies', () => count() > 20);
  return async () => {
    const enough = count() + 100;
    await waitUntil('ping gets replies after the hand-over', () => count() >= enough);
    const ended = new Promise((done) => child.on('close', done));
    child.kill('SIGINT');
    await ended;
    const [, sent = '0', received = '0'] = /(\d+) packets transmitted, (\d+) received/.exec(text) ?? [];
    // The last reply may still be in flight.
    return { sent: Number(sent), lost: Math.max(0, Number(sent) - Number(received) - 1) };
  };
}

describe('a hand-over on request', () => {
  it('is make-before-break: no ping is lost, and afterwards only the successor answers ARP', async () => {
    const { a, b } = await electMaster();
    const [eventsOnA, eventsOnB] = [monitorVip('a'), monitorVip('b')];
    const stop = await startPing();
    await waitUntil('ip monitor reports an event', () => eventsOnA.length > 0); // Each advertisement renews the lifetime.
    a.send(YIELD);
    await b.waitForState('MASTER');
    await a.waitForState('BACKUP');
    expect(await stop()).toMatchObject({ lost: 0 });
    const lost = await waitUntil('eth1 of a loses the VIP', () => eventsOnA.find(({ what }) => what === 'eth1 lost'));
    const onLoopback = eventsOnA.find(({ what }) => what === 'lo has');
    expect(eventsOnA.indexOf(onLoopback ?? lost)).toBeLessThan(eventsOnA.indexOf(lost));
    const taken = await waitUntil('eth1 of b has the VIP', () => eventsOnB.find(({ what }) => what === 'eth1 has'));
    console.log(`b has it ${(lost.atMs - taken.atMs).toFixed(0)} ms before a has lost it`);
    expect(eventsOnA.filter(({ what }) => what === 'eth1 lost').length).toBe(1);
    expect(listVipHolders()).toBe('b');
    expect(lan.getLoopbackLifetime('a', VIP)).toBeGreaterThan(590);
    expect(listArpResponders()).toEqual([getMac('b')]);
    a.send({ type: 'end-lame-duck', instance: 'public' });
    await waitUntil('the VIP leaves the loopback', () => lan.getLoopbackLifetime('a', VIP) === undefined);
  });

  it("waits at most three seconds for the successor's relay", async () => {
    const { a, b } = await electMaster({ advertIntervalMs: 200 });
    b.answersRelays = false;
    a.send(YIELD);
    const zero = await waitUntil('priority 0 is advertised', () =>
      capture.adverts.find(({ priority }) => priority === 0),
    );
    const takeover = await capture.next(B, zero.atMs);
    expect(takeover.atMs - zero.atMs).toBeGreaterThan(2_990);
    expect(capture.adverts.filter(({ source, priority }) => source === A && priority === 0).length).toBeGreaterThan(10);
    await waitUntil('only the expected director holds the VIP', () => listVipHolders() === 'b');
  });

  it(
    'takes one more interval if the first priority-0 advertisement is lost, and the VIP always has a holder',
    retryBecause('asserts a 200 ms deadline'),
    async () => {
      const { a, b } = await electMaster();
      const [eventsOnA, eventsOnB] = [monitorVip('a'), monitorVip('b')];
      await waitUntil('ip monitor reports an event', () => eventsOnA.length > 0);
      lan.cut('a');
      a.send(YIELD);
      await waitUntil('the hand-over starts', () => a.instance()?.handingOver !== undefined);
      lan.heal('a');
      await b.waitForState('MASTER');
      await waitUntil('only the expected director holds the VIP', () => listVipHolders() === 'b');
      const lost = await waitUntil('eth1 of a loses the VIP', () => eventsOnA.find(({ what }) => what === 'eth1 lost'));
      const taken = await waitUntil('eth1 of b has the VIP', () => eventsOnB.find(({ what }) => what === 'eth1 has'));
      // The monitor timestamps events slightly late. A real gap would last as long as b's skew time, 609 ms.
      expect(taken.atMs).toBeLessThan(lost.atMs + 200);
    },
  );

  it('changes nothing if no director takes over', async () => {
    const a = await new VrrpAgent(lan, 'a', configuration([instance()])).start().connect();
    await a.waitForState('MASTER');
    const stop = await startPing();
    a.send(YIELD);
    await waitUntil('the hand-over starts', () => a.instance()?.handingOver !== undefined);
    const kept = await waitUntil('the hand-over is cancelled', () => {
      const now = a.instance();
      return now?.handingOver === undefined && now?.cause.includes('no peer took over') ? now : undefined;
    });
    expect(kept.state).toBe('MASTER');
    await capture.next(A, capture.adverts.findLast(({ priority }) => priority === 0)?.atMs ?? 0);
    expect(await stop()).toMatchObject({ lost: 0 });
    expect(a.transitions.filter(({ from }) => from === 'MASTER')).toEqual([]);
  });
});

describe('a permanent stop', () => {
  it('loses no ping, and leaves the VIP on the loopback (lame duck) for at most a minute', async () => {
    const { a, b } = await electMaster();
    const stop = await startPing();
    await a.stopPermanently();
    expect(await stop()).toMatchObject({ lost: 0 });
    expect([listVipHolders(), b.instance()?.state]).toEqual(['b', 'MASTER']);
    expect(lan.getLoopbackLifetime('a', VIP)).toBeGreaterThan(30);
    expect(lan.getLoopbackLifetime('a', VIP)).toBeLessThanOrEqual(60);
    expect(listArpResponders()).toEqual([getMac('b')]);
  });

  it('releases the VIP in time if no director takes over', async () => {
    const a = await new VrrpAgent(lan, 'a', configuration([instance({ advertIntervalMs: 250 })])).start().connect();
    await a.waitForState('MASTER');
    await a.stopPermanently();
    expect([lan.hasAddress('a', VIP), lan.getLoopbackLifetime('a', VIP)]).toEqual([false, undefined]);
  });
});

describe('a lame duck', () => {
  it('keeps the VIP on the loopback when killed, and the next process adopts it and can take over', async () => {
    const { a, b } = await electMaster({ advertIntervalMs: 250 });
    a.send(YIELD);
    await b.waitForState('MASTER');
    await a.waitForState('BACKUP');
    await a.signal('SIGKILL');
    expect(lan.getLoopbackLifetime('a', VIP)).toBeGreaterThan(500);
    a.start();
    await a.connect();
    await a.waitForState('BACKUP');
    expect(a.instance()?.lameDuckUntil).toBeGreaterThan(Date.now() + 500_000);
    await b.signal('SIGKILL');
    await a.waitForState('MASTER');
    expect([lan.hasAddress('a', VIP), lan.getLoopbackLifetime('a', VIP)]).toEqual([true, undefined]);
  });
});
