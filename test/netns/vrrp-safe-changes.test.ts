/** Tests, with real packets, that the VIPs stay in service when other routers appear or the configuration changes. */
// @module-tag root
// @module-tag keepalived

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { configuration, instance, instance6, vip } from '../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../wait.ts';
import { createKeepalivedRouter } from './interop/keepalived.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';

const VIP = '10.9.0.100';
/** The MAC of host f. */
const FOREIGN_MAC = '02:00:00:00:01:03';
const TIMING = { advertIntervalMs: 300 };

let lan: VrrpLan;
beforeEach(() => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: ['10.9.0.1', 'fd09::1'] });
  lan.addHost('b', { eth1: ['10.9.0.2', 'fd09::2'] });
  lan.addHost('f', { eth1: ['10.9.0.3', 'fd09::3'] });
});
afterEach(() => lan.close());

const start = (host: string, config: InstanceConfig) =>
  new VrrpAgent(lan, host, configuration([config])).start().connect();

function reconfigure(agent: VrrpAgent, changed: InstanceConfig): void {
  const config = configuration([changed]);
  agent.writeConfig(config);
  agent.send({ type: 'config', config });
}

/** Starts a as MASTER and b as BACKUP, and forgets their transitions. */
async function startPair(config: InstanceConfig) {
  const a = await start('a', config);
  await a.waitForState('MASTER');
  const b = await start('b', config);
  await waitUntil('b hears a', () => b.instance()?.master);
  for (const { transitions } of [a, b]) transitions.length = 0;
  return { a, b };
}

describe('a multicast keepalived with our VRID and a higher priority', () => {
  const conf = { version: 3, transport: 'multicast', priority: 200, preempt: true, intervalMs: 100, password: null, peer: '' } as const; // biome-ignore format: short

  it.each([
    { family: 4, create: instance, ours: VIP, theirs: '10.9.0.200' },
    { family: 6, create: instance6, ours: 'fd09::100', theirs: 'fd09::200' },
  ] as const)('takes no part in the election if it has other IPv$family addresses', async (row) => {
    const { a, b } = await startPair(row.create({ ...TIMING, transport: 'multicast' }));
    await createKeepalivedRouter(lan, 'f', { ...conf, family: row.family, vips: [row.theirs] }).start();
    await waitUntil(
      () => `a ignores keepalived: ${JSON.stringify(a.instance())}`,
      () => (a.instance()?.dropped['unrelated-router'] ?? 0) > 5,
    );
    expect(a.instance()?.strangers).toMatchObject([{ isKnown: false, priority: 200, addresses: [row.theirs] }]);
    expect([a.transitions, lan.hasAddress('a', row.ours)]).toEqual([[], true]);
    await a.signal('SIGKILL');
    await b.waitForState('MASTER');
  });

  it('wins the election if it has our VIP, although the topology does not list it', async () => {
    const a = await start('a', instance({ ...TIMING, transport: 'multicast' }));
    await a.waitForState('MASTER');
    await createKeepalivedRouter(lan, 'f', { ...conf, family: 4, vips: [VIP] }).start();
    expect((await a.waitForState('BACKUP')).master).toBe('10.9.0.3');
  });
});

it.each([
  { taken: '10.9.0.150', free: '10.9.0.151', suffix: '/32' },
  { taken: 'fd09::150', free: 'fd09::151', suffix: '/128 nodad' },
])('an added VIP is not taken while another host has it ($taken)', async ({ taken, free, suffix }) => {
  const { a, b } = await startPair(instance(TIMING));
  lan.ip('f', `addr add ${taken}${suffix} dev eth1`);
  // The MASTER goes first, so that the BACKUP must tell the MASTER's replies from those of the other host.
  for (const agent of [a, b]) {
    reconfigure(agent, instance({ ...TIMING, extraVips: [vip(taken), vip(free)] }));
    await waitUntil('the owner is reported', () => agent.instance()?.owners?.[0]);
    expect(agent.instance()).toMatchObject({
      owners: [{ address: taken, interface: 'eth1', mac: FOREIGN_MAC }],
      probingVips: [taken],
    });
  }
  expect([VIP, free, taken].map((address) => lan.hasAddress('a', address))).toEqual([true, true, false]);
  lan.ip('f', `addr del ${taken}${suffix.split(' ')[0]} dev eth1`);
  await waitUntil('a takes the VIP', () => lan.hasAddress('a', taken));
  await waitUntil('b has no conflict', () => b.instance()?.probingVips === undefined);
  expect([a.transitions, b.transitions]).toEqual([[], []]);
});

it.each([25, 24, 16])('a VIP with the prefix /%i is not the source of packets to a neighbour', async (prefixLength) => {
  const a = await start('a', instance({ ...TIMING, vips: [vip(VIP, { prefixLength })] }));
  await a.waitForState('MASTER');
  expect(lan.hasAddress('a', VIP)).toBe(true);
  expect(lan.ip('a', 'route get 10.9.0.3')).toContain(' src 10.9.0.1 ');
});

it('a director that cannot open its socket is in FAULT and sends nothing, until it can', async () => {
  const config = instance({ ...TIMING, transport: 'multicast' });
  const b = await start('b', config);
  await b.waitForState('MASTER');
  lan.exec('a', 'sysctl', '-qw', 'net.ipv4.igmp_max_memberships=0');
  const a = await start('a', config);
  expect(await a.waitForState('FAULT')).toMatchObject({
    cause: expect.stringMatching(/^cannot open VRRP socket dev eth1: .*ENOBUFS/),
    advertsSent: 0,
  });
  lan.exec('a', 'sysctl', '-qw', 'net.ipv4.igmp_max_memberships=20');
  await waitUntil('a hears b', () => a.instance()?.master === '10.9.0.2');
  expect(a.transitions.map(({ to }) => to)).not.toContain('MASTER');
});

it('a renamed instance keeps its roles', async () => {
  const { a, b } = await startPair(instance(TIMING));
  for (const agent of [b, a]) {
    reconfigure(agent, instance({ ...TIMING, name: 'front' }));
    await waitUntil('the new name is reported', () => agent.instance('front'));
  }
  expect([a.instance('front')?.state, b.instance('front')?.state]).toEqual(['MASTER', 'BACKUP']);
  expect([a.transitions, b.transitions, lan.hasAddress('a', VIP)]).toEqual([[], [], true]);
});
