/** Pairs our VRRP process with a real keepalived that uses AH authentication or has no VIP. */
// @module-tag root
// @module-tag keepalived

import { describe, expect, it, type TestContext } from 'vitest';
import { address, configuration, instance, vip } from '../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../wait.ts';
import { createKeepalivedRouter } from './interop/keepalived.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';

interface PairSettings {
  readonly transport: 'unicast' | 'multicast';
  readonly vips: readonly string[];
  readonly password: string | null;
  readonly ourPassword?: string;
  readonly hasVirtualMac?: boolean;
}

/** The higher priority is ours. Neither side preempts. */
function createPair({ onTestFinished }: TestContext, settings: PairSettings) {
  const { transport, vips, password, ourPassword = password } = settings;
  const lan = new VrrpLan();
  onTestFinished(() => lan.close());
  lan.addHost('us', { eth1: '10.9.0.1' });
  lan.addHost('them', { eth1: '10.9.0.2' });
  const conf = { version: 2, family: 4, priority: 240, preempt: false, intervalMs: 1000, peer: '10.9.0.1' } as const;
  const keepalived = createKeepalivedRouter(lan, 'them', { ...conf, ...settings, usesAh: true });
  const ours = instance({
    version: 2,
    transport,
    virtualMac: { enabled: settings.hasVirtualMac ?? false, transmitFrom: 'virtual' },
    vips: vips.map((text) => vip(text)),
    authentication: ourPassword === null ? null : { pass: { source: 'literal', value: ourPassword }, type: 'ah' },
    speakers: [{ director: 'us', interface: 'eth1', source: address('10.9.0.1'), priority: 250 }],
    foreignPeers: transport === 'unicast' ? [address('10.9.0.2')] : [],
  });
  const agent = new VrrpAgent(lan, 'us', configuration([ours]));
  const countReceived = (): number => agent.instance()?.advertsReceived ?? 0;
  /** keepalived accepts our advertisements if it stays silent for longer than its master-down interval. */
  const expectKeepalivedStaysBackup = async (): Promise<void> => {
    const { advertsSent, advertsReceived, dropped } = await agent.waitForState('MASTER');
    await waitUntil('five more advertisements are sent', () => (agent.instance()?.advertsSent ?? 0) >= advertsSent + 5);
    expect(agent.instance()).toMatchObject({ state: 'MASTER', advertsReceived, dropped });
    expect(Object.keys(agent.instance()?.dropped ?? {})).toEqual(Object.keys(dropped));
  };
  return { lan, keepalived, agent, countReceived, expectKeepalivedStaysBackup };
}

const AH = { vips: ['10.9.0.100'], password: 'more-than-8-bytes' };

describe.concurrent('with a real keepalived', () => {
  it.for([
    { title: 'AH over multicast', transport: 'multicast', ...AH },
    { title: 'AH from a virtual MAC', transport: 'multicast', hasVirtualMac: true, ...AH },
    { title: 'AH over unicast', transport: 'unicast', ...AH },
    { title: 'no VIP over multicast', transport: 'multicast', vips: [], password: null },
    { title: 'no VIP over unicast', transport: 'unicast', vips: [], password: null },
  ] as const)('$title: the role moves in both directions and survives our restart', async (settings, context) => {
    const { lan, keepalived, agent, countReceived, expectKeepalivedStaysBackup } = createPair(context, settings);
    const capture = lan.spawn('us', [
      'tcpdump',
      '-ni',
      'eth1',
      '-c1',
      '--immediate-mode',
      'ip proto 51 or ip proto 112',
    ]);
    await keepalived.start();
    await waitUntil('keepalived advertises', () => capture.exitCode === 0);
    await agent.start().connect();
    await waitUntil(
      () => `we hear keepalived\n${agent.lines.join('\n')}`,
      () => agent.instance()?.master === '10.9.0.2',
    );

    keepalived.stop();
    await agent.waitForState('MASTER');
    await keepalived.start();
    await agent.signal('SIGTERM');
    await agent.start().connect();
    expect(agent.instance()).toMatchObject({ state: 'MASTER', cause: expect.stringContaining('adopted') });
    await expectKeepalivedStaysBackup();

    agent.send({ type: 'yield', instance: 'public' });
    await agent.waitForState('BACKUP');
    const received = countReceived();
    await waitUntil('keepalived stays MASTER', () => countReceived() >= received + 4);
    expect(agent.instance()).toMatchObject({ state: 'BACKUP', master: '10.9.0.2' });
    await agent.signal('SIGTERM');
    await agent.start().connect();
    expect(agent.instance()?.state).toBe('BACKUP');
  });

  it('AH: a split brain ends with one MASTER', async (context) => {
    const { lan, keepalived, agent, expectKeepalivedStaysBackup } = createPair(context, {
      ...AH,
      transport: 'multicast',
    });
    lan.cut('us');
    await keepalived.start();
    await (await agent.start().connect()).waitForState('MASTER');
    await waitUntil('keepalived is MASTER too', () => keepalived.holds('10.9.0.100'), 15_000, 200);
    lan.heal('us');
    await waitUntil('keepalived steps down', () => !keepalived.holds('10.9.0.100'), 15_000, 200);
    const sent = agent.instance()?.advertsSent ?? 0;
    await waitUntil(
      'the report includes its last advertisement',
      () => (agent.instance()?.advertsSent ?? 0) > sent + 1,
    );
    await expectKeepalivedStaysBackup();
  });

  it('AH: advertisements with another password are dropped', async (context) => {
    const { keepalived, agent } = createPair(context, { ...AH, transport: 'unicast', ourPassword: 'other' });
    await keepalived.start();
    await waitUntil('keepalived is MASTER', () => keepalived.holds('10.9.0.100'), 15_000, 200);
    await agent.start().connect();
    await waitUntil('a packet is dropped', () => agent.instance()?.dropped['password']);
    expect(agent.instance()?.advertsReceived).toBe(0);
  });
});
