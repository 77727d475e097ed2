/**
 * Tests, with real packets, the detection of other hosts that hold a VIP (RFC 5227, RFC 4862 section 5.4) or advertise
 * our VRID.
 */
// @module-tag root
// @module-tag keepalived

import { resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Config } from '../../src/model/config/config.ts';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { configuration, instance, instance6 } from '../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../wait.ts';
import { createKeepalivedRouter } from './interop/keepalived.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

let lan: VrrpLan;
let capture: PacketCapture;
const VIP = '10.9.0.100';
const VIP6 = 'fd09::100';
/** The MAC of host f. */
const FOREIGN_MAC = '02:00:00:00:01:03';

beforeEach(async () => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: ['10.9.0.1', 'fd09::1'] });
  lan.addHost('b', { eth1: ['10.9.0.2', 'fd09::2'] });
  lan.addHost('f', { eth1: ['10.9.0.3', 'fd09::3'] });
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

const start = (host: string, config: InstanceConfig, overrides: Partial<Config> = {}): Promise<VrrpAgent> =>
  new VrrpAgent(lan, host, configuration([config], overrides)).start().connect();
const quick = instance({ advertIntervalMs: 100 });

describe('VIP conflict detection', () => {
  it('enters FAULT with the MAC of the conflicting host, sends no advertisements, and recovers when the conflict ends', async () => {
    lan.ip('f', `addr add ${VIP}/32 dev eth1`);
    const a = await start('a', quick);
    const { cause } = await a.waitForState('FAULT');
    expect(cause).toBe(`${VIP} on eth1 is already in use by ${FOREIGN_MAC}, which is not a director`);
    expect([lan.hasAddress('a', VIP), capture.adverts.length]).toEqual([false, 0]);
    lan.ip('f', `addr del ${VIP}/32 dev eth1`);
    expect((await a.waitForState('MASTER')).vips).toEqual([VIP]);
    expect(a.transitions.map(({ to }) => to)).toEqual(['BACKUP', 'FAULT', 'BACKUP', 'MASTER'].slice(-a.transitions.length)); // biome-ignore format: short
  });

  it('finds an IPv6 conflict by duplicate address detection', async () => {
    lan.ip('f', `addr add ${VIP6}/128 dev eth1 nodad`);
    const a = await start('a', instance6({ advertIntervalMs: 100 }));
    expect((await a.waitForState('FAULT')).cause).toContain(`${VIP6} on eth1 is already in use by ${FOREIGN_MAC}`);
    lan.ip('f', `addr del ${VIP6}/128 dev eth1`);
    await a.waitForState('MASTER');
    expect(lan.hasAddress('a', VIP6)).toBe(true);
  });

  it('reports a realserver that answers ARP for the VIP on its loopback, until arp_ignore is 1', async () => {
    lan.ip('f', `addr add ${VIP}/32 dev lo`);
    const a = await start('a', quick);
    expect((await a.waitForState('FAULT')).cause).toContain(FOREIGN_MAC);
    lan.exec('f', 'sysctl', '-qw', 'net.ipv4.conf.all.arp_ignore=1');
    await a.waitForState('MASTER');
  });

  it('ignores a peer director that still has the VIP but does not advertise it', async () => {
    lan.ip('b', `addr add ${VIP}/32 dev eth1`);
    const a = await start('a', quick);
    await a.waitForState('MASTER');
    expect(a.transitions.map(({ to }) => to)).not.toContain('FAULT');
  });

  it('ignores a router that answers ARP for every address', async () => {
    const output: string[] = [];
    const program = resolve(import.meta.dirname, 'vrrp/proxy-arp-program.ts');
    const proxy = lan.spawn('f', [process.execPath, program, FOREIGN_MAC]);
    for (const stream of [proxy.stdout, proxy.stderr])
      stream?.on('data', (text: Buffer) => output.push(text.toString()));
    await waitUntil(
      () => `the ARP proxy is ready; output: ${output.join('')}`,
      () => output.join('').includes('ready'),
    );
    const a = await start('a', quick);
    await a.waitForState('MASTER');
    for (const requested of [VIP, '10.9.0.1']) expect(output.join('')).toContain(`replied for ${requested}\n`);
    expect(a.transitions.map(({ to }) => to)).not.toContain('FAULT');
  });

  it('ignores a second local interface on the same network', async () => {
    lan.ip('a', `link add eth9 link eth1 type macvlan mode bridge`);
    lan.ip('a', `addr add ${VIP}/32 dev eth9`);
    lan.ip('a', 'link set eth9 up');
    const a = await start('a', quick);
    await a.waitForState('MASTER');
    expect(a.transitions.map(({ to }) => to)).not.toContain('FAULT');
  });
});

describe('directors', () => {
  it('elect one MASTER without a FAULT when both start and probe at the same time', async () => {
    const agents = await Promise.all([start('a', quick), start('b', quick)]);
    const states = (): string =>
      agents
        .map((agent) => agent.instance()?.state)
        .sort()
        .join();
    await waitUntil(states, () => states() === 'BACKUP,MASTER');
    expect(agents.flatMap(({ transitions }) => transitions.map(({ to }) => to))).not.toContain('FAULT');
  });

  it('do not treat a keepalived MASTER as a conflict, and take over when it crashes', async () => {
    const conf = { version: 3, family: 4, transport: 'unicast', priority: 200, preempt: false, intervalMs: 1000, vips: [VIP], password: null, peer: '10.9.0.1' } as const; // biome-ignore format: short
    const peer = createKeepalivedRouter(lan, 'b', conf);
    await peer.start();
    await waitUntil('keepalived is MASTER', () => peer.holds(VIP), 15_000, 50);
    const a = await start('a', instance());
    await waitUntil('the other router is detected', () => a.instance()?.master === '10.9.0.2');
    expect(a.transitions.map(({ to }) => to)).not.toContain('FAULT');
    await peer.crash();
    expect((await a.waitForState('MASTER')).cause).toBe('10.9.0.2 stopped advertising');
  });
});

describe('a foreign keepalived with our VRID and other addresses', () => {
  const conf = { family: 4, transport: 'multicast', priority: 200, preempt: true, intervalMs: 1000, vips: ['10.9.0.200'], password: null, peer: '10.9.0.1' } as const; // biome-ignore format: short

  it.each([
    { version: 3, ours: 'unicast', why: 'transport' },
    { version: 2, ours: 'multicast', why: 'version-mismatch' },
  ] as const)(
    'is reported without a state change (its version: $version, our transport: $ours)',
    async ({ version, ours, why }) => {
      const a = await start('a', { ...quick, transport: ours });
      await a.waitForState('MASTER');
      const other = createKeepalivedRouter(lan, 'f', { ...conf, version });
      await other.start();
      const output = await waitUntil('the other router is detected', () => a.instance()?.strangers?.[0]);
      expect(output).toMatchObject({
        source: '10.9.0.3',
        isKnown: false,
        version,
        priority: 200,
        addresses: ['10.9.0.200'],
      });
      expect(a.instance()).toMatchObject({ state: 'MASTER', dropped: { [why]: expect.any(Number) } });
      expect(a.transitions.map(({ to }) => to)).not.toContain('FAULT');
      expect(lan.hasAddress('a', VIP)).toBe(true);
    },
  );
});
