/**
 * Tests MASTER election and failover between real VRRP processes. The evidence comes from tcpdump rather than from
 * their logs.
 */
// @module-tag root

import { monitorEventLoopDelay } from 'node:perf_hooks';
import { afterEach, beforeEach, describe, expect, it, onTestFailed } from 'vitest';
import { masterDownMs } from '../../src/agent/vrrp/protocol/timer-intervals.ts';
import type { Config } from '../../src/model/config/config.ts';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { address, configuration, instance, vip } from '../agent/vrrp/protocol/config-fixtures.ts';
import { retryBecause } from '../retry.ts';
import { signalProcess } from '../signal-process.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

let lan: VrrpLan;
let capture: PacketCapture;
const [A, B, VIP] = ['10.9.0.1', '10.9.0.2', '10.9.0.100'];
const QUICK = { advertIntervalMs: 250 };
const ADVERT_MS = 1000;
const MASTER_DOWN_MS = masterDownMs(3, 100, ADVERT_MS);

beforeEach(async () => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: A, eth2: '10.9.1.1' });
  lan.addHost('b', { eth1: B, eth2: '10.9.1.2' });
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

/** Starts a first. Without preemption, the director that starts first keeps the MASTER role. */
async function startPair(config: Config): Promise<{ a: VrrpAgent; b: VrrpAgent }> {
  const a = await new VrrpAgent(lan, 'a', config).start().connect();
  const b = await new VrrpAgent(lan, 'b', config).start().connect();
  return { a, b };
}

async function electMaster(overrides: Partial<InstanceConfig> = {}): Promise<{ a: VrrpAgent; b: VrrpAgent }> {
  const { a, b } = await startPair(configuration([instance(overrides)]));
  await a.waitForState('MASTER');
  await b.waitForState('BACKUP');
  await capture.next(A, 0);
  return { a, b };
}

const listVipHolders = (): string[] => ['a', 'b'].filter((host) => lan.hasAddress(host, VIP));
const getLastAdvertMs = (source: string): number => capture.last(source)?.atMs ?? 0;

/**
 * A busy machine can delay a timer but not advance it, so only the lower bound is tight. The upper bound fails if one
 * more advertisement interval passes. `npm run bench -- failover` measures the delay.
 */
function expectTimer(measuredMs: number, timerMs: number): void {
  expect(measuredMs).toBeGreaterThan(timerMs - 10);
  expect(measuredMs).toBeLessThan(timerMs + ADVERT_MS - 10);
}

describe('two VRRP processes', () => {
  it.each<[string, Partial<InstanceConfig>]>([
    ['version 3, unicast', {}],
    [
      'version 3, multicast, plain checksum, 100 ms',
      { transport: 'multicast', checksum: 'plain', advertIntervalMs: 100 },
    ],
    [
      'version 2, multicast, password',
      { version: 2, transport: 'multicast', authentication: { pass: { source: 'literal', value: 's3cret' } } },
    ],
  ])('elect the director with the higher priority, and only it holds the VIP: %s', async (_name, overrides) => {
    await electMaster(overrides);
    await waitUntil('only the expected director holds the VIP', () => listVipHolders().join() === 'a');
    expect(capture.last(B)).toBeUndefined();
    expect(lan.ip('a', '-o -4 addr show dev eth1')).toMatch(/10\.9\.0\.100\/32 .* valid_lft \d+sec/);
  });

  it('fail over after master_down when the MASTER crashes, and the crashed director loses the VIP', async () => {
    const { a, b } = await electMaster();
    await a.signal('SIGKILL');
    const takeover = await capture.next(B, 0);
    expectTimer(takeover.atMs - getLastAdvertMs(A), MASTER_DOWN_MS);
    await b.waitForState('MASTER');
    await waitUntil('the crashed director loses the VIP', () => listVipHolders().join() === 'b');
  });

  it('hand over with priority 0 after the skew time on a permanent stop', async () => {
    const { a } = await electMaster();
    await a.stopPermanently();
    const zero = await waitUntil('priority 0 is advertised', () =>
      capture.adverts.find(({ priority }) => priority === 0),
    );
    const takeover = await capture.next(B, zero.atMs);
    expectTimer(takeover.atMs - zero.atMs, MASTER_DOWN_MS - 3 * ADVERT_MS);
    await waitUntil('only the expected director holds the VIP', () => listVipHolders().join() === 'b');
  });

  it.each(['SIGKILL', 'SIGTERM'] as const)('do not fail over on a restart after %s', async (signal) => {
    const { a, b } = await electMaster();
    const fromMs = getLastAdvertMs(A);
    await a.signal(signal);
    expect(lan.hasAddress('a', VIP)).toBe(true);
    a.start();
    await a.connect();
    await a.waitForState('MASTER');
    await capture.next(A, getLastAdvertMs(A) + 4000);
    const gapMs = capture.longestGapMs(fromMs, getLastAdvertMs(A));
    console.log(`restart after ${signal}: longest gap ${gapMs.toFixed(1)} ms`);
    expect(gapMs).toBeLessThan(MASTER_DOWN_MS);
    expect(capture.adverts.filter(({ source, priority }) => source === B || priority === 0)).toEqual([]);
    expect(b.transitions.map(({ to }) => to)).not.toContain('MASTER');
  });

  it('do not fail over at a 100 ms interval when the standby process replaces a killed or reloaded one', async ({
    skip,
    onTestFinished,
  }) => {
    const stalls = monitorEventLoopDelay();
    stalls.enable();
    onTestFinished(() => void stalls.disable());
    const quick = { advertIntervalMs: 100 };
    const config = configuration([instance(quick)]);
    const a = await new VrrpAgent(lan, 'a', config).start('with standby').connect();
    await a.waitForState('MASTER');
    const b = await new VrrpAgent(lan, 'b', config).start().connect();
    await b.waitForState('BACKUP');
    const fromMs = (await capture.next(A, getLastAdvertMs(A))).atMs;
    const [activePid, standbyPid] = await waitUntil(
      'a standby process exists',
      () => a.listProcessIds().length === 2 && a.listProcessIds(),
    );
    signalProcess(activePid, 'SIGKILL');
    await waitUntil('the standby process is active', () => a.listProcessIds()[0] === standbyPid);
    await waitUntil('a new standby process exists', () => a.listProcessIds().length === 2);
    await a.connect();
    await a.signal('SIGHUP');
    await waitUntil(
      'a new process is active',
      () => a.listProcessIds()[0] !== standbyPid && a.listProcessIds().length === 2,
    );
    const untilMs = getLastAdvertMs(A) + 1000;
    await waitUntil('a director advertises', () => getLastAdvertMs(A) > untilMs || capture.last(B));
    console.log(`standby: longest gap ${capture.longestGapMs(fromMs, getLastAdvertMs(A)).toFixed(1)} ms`);
    // The BACKUP waits 360 ms, and one interval of that passes anyway.
    const stallMs = stalls.max / 1e6;
    skip(stallMs > 260 && b.transitions.some(({ to }) => to === 'MASTER'), `the machine stalled for ${stallMs} ms`);
    expect(capture.adverts.filter(({ source, priority }) => source === B || priority === 0)).toEqual([]);
    expect(b.transitions.map(({ to }) => to)).not.toContain('MASTER');
    expect((await a.connect()).instance()?.cause).toMatch(/^adopted/);
  });

  it('do not compete after a stall: the stalled MASTER steps down before it advertises', async () => {
    const { a, b } = await electMaster();
    await a.signal('SIGSTOP');
    await b.waitForState('MASTER');
    const resumedMs = Date.now();
    await a.signal('SIGCONT');
    await a.waitForState('BACKUP');
    expect(a.instance()?.cause).toMatch(
      /^VRRP process stalled: no advertisement sent for \d{4,} ms, longer than master_down/,
    );
    expect(a.latenessMs?.worst).toBeGreaterThan(MASTER_DOWN_MS - 1000);
    await waitUntil('the stall is logged', () => a.lines.some((line) => line.includes('did not run for')));
    const warnings = a.lines.filter((line) => line.includes('did not run for'));
    expect(warnings).toEqual([expect.stringMatching(/^<4>the VRRP process did not run for \d{4,} ms /)]);
    await capture.next(B, getLastAdvertMs(B) + 3000);
    expect(capture.adverts.filter(({ source, atMs }) => source === A && atMs > resumedMs)).toEqual([]);
    expect(listVipHolders()).toEqual(['b']);
  });

  it.each([false, true])('step down on request, and do not preempt afterwards (preempt: %s)', async (preempt) => {
    const { a, b } = await electMaster({ preempt, ...QUICK });
    a.send({ type: 'yield', instance: 'public' });
    await b.waitForState('MASTER');
    await capture.next(B, getLastAdvertMs(B) + 2000);
    expect(a.instance()?.state).toBe('BACKUP');
    expect(listVipHolders()).toEqual(['b']);
  });

  it.each([false, true])('let a returning director preempt only if configured (preempt: %s)', async (preempt) => {
    const config = configuration([instance({ preempt })]);
    const b = await new VrrpAgent(lan, 'b', config).start().connect();
    await b.waitForState('MASTER');
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    onTestFailed(() => console.error({ a: a.lines, b: b.lines }));
    await (preempt ? a.waitForState('MASTER') : capture.next(B, getLastAdvertMs(B) + MASTER_DOWN_MS + ADVERT_MS));
    await waitUntil(
      'only the expected director holds the VIP',
      () => listVipHolders().join() === (preempt ? 'a' : 'b'),
    );
  });

  it('restore a deleted VIP within 100 ms', retryBecause('asserts a 100 ms deadline'), async () => {
    await electMaster(QUICK);
    lan.ip('a', `addr del ${VIP}/32 dev eth1`);
    await waitUntil('the VIP is back', () => lan.hasAddress('a', VIP), 100);
  });

  it('enter FAULT on link down and BACKUP on link up', async () => {
    const { a, b } = await electMaster(QUICK);
    lan.unplug('a');
    await a.waitForState('FAULT');
    await b.waitForState('MASTER');
    lan.plug('a');
    await a.waitForState('BACKUP');
    await waitUntil('only the expected director holds the VIP', () => listVipHolders().join() === 'b');
  });
});

describe('a tracked script', () => {
  const track = (weight: number): InstanceConfig['track'] => ({
    interfaces: [],
    scripts: [{ name: 'x', weight }],
    services: [],
    files: [],
  });
  const sendScriptState = (agent: VrrpAgent, state: 'up' | 'down'): void =>
    agent.send({ type: 'tracking', scripts: { x: state }, services: {} });

  it.each([
    ['with weight 0 causes FAULT when it fails', 0, false, 'FAULT'],
    ['with a weight lowers the priority when it fails, so the peer preempts', -20, true, 'BACKUP'],
  ] as const)('%s', async (_name, weight, preempt, state) => {
    const config = configuration([instance({ track: track(weight), preempt, advertIntervalMs: 200 })]);
    const { a, b } = await startPair(config);
    sendScriptState(a, 'up');
    sendScriptState(b, 'up');
    await a.waitForState('MASTER');
    sendScriptState(a, 'down');
    await a.waitForState(state);
    await b.waitForState('MASTER');
    await waitUntil('only the expected director holds the VIP', () => listVipHolders().join() === 'b');
    sendScriptState(a, 'up');
    await a.waitForState(preempt ? 'MASTER' : 'BACKUP');
  });
});

describe('a sync group', () => {
  it('moves as a whole when one member loses its link', async () => {
    const speakers = [
      { director: 'a', interface: 'eth2', source: address('10.9.1.1'), priority: 110 },
      { director: 'b', interface: 'eth2', source: address('10.9.1.2'), priority: 100 },
    ];
    const inside = instance({ ...QUICK, name: 'inside', vrid: 52, vips: [vip('10.9.1.100')], speakers });
    const syncGroups = [{ name: 'g', members: ['public', 'inside'], notify: inside.notify, alert: false }];
    const { a, b } = await startPair(configuration([instance(QUICK), inside], { syncGroups }));
    await a.waitForState('MASTER');
    await a.waitForState('MASTER', 'inside');
    lan.unplug('a', 'eth2');
    await b.waitForState('MASTER', 'inside');
    await b.waitForState('MASTER');
    await waitUntil('the VIPs have moved', () => listVipHolders().join() === 'b' && !lan.hasAddress('a', '10.9.1.100'));
    expect((await a.waitForState('FAULT')).cause).toContain('inside of sync group g');
  });
});
