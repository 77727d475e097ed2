/** Tests that invalid packets, link messages and configurations neither stop the VRRP process nor change its state. */
// @module-tag root

import { resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { address, configuration, instance, vip } from '../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

let lan: VrrpLan;
let capture: PacketCapture;
const [A, B, VIP] = ['10.9.0.1', '10.9.0.2', '10.9.0.100'];

beforeEach(async () => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: A, eth2: ['10.9.1.1', 'fd19::1'] });
  lan.addHost('b', { eth1: B, eth2: '10.9.1.2' });
  capture = await lan.startCapture({ filter: `ip proto 112 and src ${A}` });
});
afterEach(() => lan.close());

const FLOOD_PROGRAM = resolve(import.meta.dirname, 'vrrp-flood-program.ts');

describe('the VRRP process', () => {
  it('counts and drops 40,000 invalid packets, and stays MASTER without a gap', async () => {
    const config = configuration([instance({ transport: 'multicast' })]);
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    await a.waitForState('MASTER');
    const fromMs = (await capture.next(A, 0)).atMs;
    lan.exec('b', process.execPath, FLOOD_PROGRAM, B, A);
    const untilMs = (await capture.next(A, Date.now() + 2000)).atMs;
    const drops = await waitUntil('dropped packets are reported', () => {
      const { dropped } = a.instance() ?? {};
      return dropped !== undefined && Object.keys(dropped).length > 2 && dropped;
    });
    expect(drops['checksum']).toBeGreaterThan(100);
    expect(a.instance()?.state).toBe('MASTER');
    expect(a.transitions.filter(({ from }) => from === 'MASTER')).toEqual([]);
    const own = capture.adverts.filter(({ source, atMs }) => source === A && atMs >= fromMs && atMs <= untilMs);
    const gaps = own.slice(1).map(({ atMs }, index) => atMs - (own[index]?.atMs ?? atMs));
    expect(Math.max(...gaps)).toBeLessThan(2000);
    expect(a.lines.length).toBeLessThan(30);
  });

  it('logs and rejects an invalid configuration, and keeps the previous one', async () => {
    const a = await new VrrpAgent(lan, 'a', configuration([instance({ advertIntervalMs: 250 })])).start().connect();
    await a.waitForState('MASTER');
    a.writeConfig({ cluster: 'broken' } as never);
    a.send({ type: 'config', config: {} as never });
    await waitUntil('the rejection is logged', () =>
      a.lines.some((line) => line.startsWith('<3>configuration rejected')),
    );
    a.writeConfig(configuration([instance({ advertIntervalMs: 250, vips: [vip(VIP), vip('10.9.0.101')] })]));
    a.send({ type: 'config', config: {} as never });
    await waitUntil('the new VIP is present', () => lan.hasAddress('a', '10.9.0.101'));
    expect(a.transitions.filter(({ from }) => from === 'MASTER')).toEqual([]);
  });

  it('starts without a configuration, and applies the first one that arrives', async () => {
    const a = new VrrpAgent(lan, 'a', configuration([instance({ advertIntervalMs: 250 })]));
    a.removeConfig();
    await a.start().connect();
    expect(a.instance()).toBeUndefined();
    a.writeConfig(configuration([instance({ advertIntervalMs: 250 })]));
    a.send({ type: 'config', config: {} as never });
    await a.waitForState('MASTER');
  });

  it('holds the VIPs of a director without VRRP on the interfaces of their networks, and removes them on stop', async () => {
    const held = ['10.9.0.106', '10.9.1.2', 'fd19::2'];
    const dips = [{ interface: 'eth1', address: address(A) }];
    const directors = [{ name: 'a', dips, vips: held.map((text) => vip(text)), ssh: {}, sysctl: {} }];
    const a = await new VrrpAgent(lan, 'a', configuration([], { directors })).start().connect();
    await waitUntil('all VIPs are present', () => held.every((text) => lan.hasAddress('a', text)));
    for (const text of ['10.9.1.2/32', 'fd19::2/128']) {
      expect(lan.ip('a', '-o addr show dev eth2')).toContain(` ${text} `);
      lan.ip('a', `addr del ${text} dev eth2`);
      await waitUntil('the VIP is restored', () => lan.ip('a', '-o addr show dev eth2').includes(` ${text} `), 200);
    }
    await a.stopPermanently();
    expect(held.filter((text) => lan.hasAddress('a', text))).toEqual([]);
  });
});
