import { beforeEach, describe, expect, it } from 'vitest';
import type { InstanceReport } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { instanceState } from '../../controller/host/facts/agent-state-fixture.ts';
import { runUntil } from '../../virtual-clock.ts';
import type { Realserver } from '../fake-kernel-agent.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { KEY } from '../peer-sync/directors-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { startTwoAgents, type VirtualAgent } from '../virtual-agent.ts';

let lb1: VirtualAgent;
let lb2: VirtualAgent;
let topology: string;

const putConfig = (agent: VirtualAgent, self: string, generation: number) =>
  agent.request('PUT', '/v1/config', storedConfig(topology, { self, generation }));
const lastHoldReasons = ({ vrrp }: VirtualAgent) => {
  const last = vrrp?.received.findLast(({ type }) => type === 'holds');
  return last?.type === 'holds' ? last.holds.map(({ reason }) => reason) : undefined;
};
const OUTDATED_REASON =
  'configuration generation 8 (lb1 already runs that generation, but this director runs generation 7)';

beforeEach(async () => {
  ({ lb1, lb2, topology } = await startTwoAgents());
  expect(await putConfig(lb1, 'lb1', 7)).toMatchObject({ status: 200 });
  expect(await putConfig(lb2, 'lb2', 7)).toMatchObject({ status: 200 });
});

const agreesWithPeer = (agent: VirtualAgent) => agent.state().then(({ exchange }) => exchange?.peers[0]?.agrees);

describe('two agents', () => {
  it('sync with each other, and report the peer state without revealing the key', async () => {
    await runUntil(() => agreesWithPeer(lb1)).toBe(true);
    await runUntil(() => agreesWithPeer(lb2)).toBe(true);
    const { exchange } = await lb1.state();
    expect(exchange?.peers).toMatchObject([{ director: 'lb2', address: '10.77.1.12', generation: 7 }]);
    expect(exchange?.key).toMatch(/^[0-9a-f]{32}$/);
    expect(JSON.stringify(await lb1.state())).not.toContain(Buffer.from(KEY).toString('hex'));
  });

  it('hold a director that missed a new configuration until it receives that configuration', async () => {
    await runUntil(() => agreesWithPeer(lb2)).toBe(true);
    await lb2.stop();
    await putConfig(lb1, 'lb1', 8);
    await lb2.start();
    await runUntil(() => lastHoldReasons(lb2)).toEqual([OUTDATED_REASON]);
    expect((await lb2.state()).holds).toMatchObject([
      { instance: null, owner: 'lvs-agent', reason: OUTDATED_REASON, until: null },
    ]);
    expect((await lb1.state()).alarms).toContain(
      'lb2 has configuration generation 7, but this director has 8; run `lvsctl apply`',
    );
    await putConfig(lb2, 'lb2', 8);
    await runUntil(() => lastHoldReasons(lb2)).toEqual([]);
    await runUntil(() => agreesWithPeer(lb1)).toBe(true);
  });

  it('keep an expired hold while a peer reports MASTER, and suspend it when none does', async () => {
    const vips = ['10.77.1.100'];
    const instances = [instanceState({ state: 'MASTER', vips }) as InstanceReport];
    const report = () => lb1.vrrp?.send({ type: 'report', latenessMs: { last: 0, worst: 0 }, instances });
    const reporting = setInterval(report, 100);
    try {
      await runUntil(async () => (await lb1.state()).vrrp.instances[0]?.state).toBe('MASTER');
      await runUntil(() => agreesWithPeer(lb2)).toBe(true);
      const body = { instance: 'comes-later', owner: 'lvsctl apply', whileServed: vips, comes: true, forMs: 1 };
      expect(await lb2.request('POST', '/v1/hold', { ...body, comes: false })).toMatchObject({ status: 404 });
      expect(await lb2.request('POST', '/v1/hold', body)).toMatchObject({ status: 200 });
      await runUntil(() => lastHoldReasons(lb2)).toEqual(['lvsctl apply to end the hold']);
      await runUntil(async () => (await lb2.state()).holds).toMatchObject([{ instance: 'comes-later', until: null }]);
      await lb1.stop();
      await runUntil(() => lastHoldReasons(lb2)).toEqual([]);
      expect((await lb2.state()).holds).toEqual([]);
    } finally {
      clearInterval(reporting);
    }
  });

  it('move the MASTER role to the director that reaches more realservers, but not if both reach the same', async () => {
    const servers: Realserver[] = [];
    for (const [agent, self] of [[lb1, 'lb1'] as const, [lb2, 'lb2'] as const]) {
      const own = [agent.realserver(1), agent.realserver(2)];
      const ports = own.map(({ port }) => port);
      const ownTopology = topology.replaceAll(/port: \d+/g, () => `port: ${ports.shift()}`);
      await agent.request('PUT', '/v1/config', storedConfig(ownTopology, { self, generation: 8 }));
      servers.push(...own);
    }
    const yields = ({ vrrp }: VirtualAgent) => vrrp?.received.filter(({ type }) => type === 'yield').length;
    const report = ({ vrrp }: VirtualAgent, state) =>
      vrrp?.send({
        type: 'report',
        latenessMs: { last: 0, worst: 0 },
        instances: [instanceReport({ state, lastAdvert: { source: '127.0.0.1', priority: 110, at: Date.now() } })],
      });
    const reporting = setInterval(() => [report(lb1, 'MASTER'), report(lb2, 'BACKUP')], 100);
    try {
      const [first, second, ...others] = servers;
      for (const agent of [lb1, lb2]) await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
      for (const realserver of [first, second]) realserver!.behaviour = 'fail';
      await runUntil(() => yields(lb1)).toBe(1);
      await runUntil(() => lastHoldReasons(lb1)).toEqual(['the checks of service http to recover here']);
      expect((await lb1.state()).alarms.join()).toContain(
        'public avoids becoming MASTER on this director: waiting for the checks of service http to recover here',
      );
      expect([await lb1.weights(), yields(lb2), lastHoldReasons(lb2)]).toEqual([
        '127.0.0.21:80=1 127.0.0.22:80=2',
        0,
        [],
      ]);
      for (const realserver of others) realserver.behaviour = 'fail';
      await runUntil(() => lastHoldReasons(lb1)).toEqual([]);
      await runUntil(async () => (await lb2.state()).policies?.[0]?.failOpen).toBeTruthy();
      expect([yields(lb1), yields(lb2), lastHoldReasons(lb2)]).toEqual([1, 0, []]);
    } finally {
      clearInterval(reporting);
    }
  });

  it('let an operator release a director that is held for an outdated configuration', async () => {
    await putConfig(lb1, 'lb1', 8);
    await runUntil(() => lastHoldReasons(lb2)).toEqual([OUTDATED_REASON]);
    expect(await lb2.request('POST', '/v1/release', {})).toMatchObject({ json: { released: 1, holds: [] } });
    await runUntil(() => lastHoldReasons(lb2)).toEqual([]);
  });

  it('sync a drain to a restarted director before it may become MASTER', async () => {
    await runUntil(() => agreesWithPeer(lb2)).toBe(true);
    await lb2.stop();
    await lb1.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'ann', reason: 'disk' });
    const before = lb2.vrrp?.received.length ?? 0;
    await lb2.start();
    const newMessages = () => lb2.vrrp?.received.slice(before) ?? [];
    await runUntil(() => newMessages().some((toVrrp) => toVrrp.type === 'holds' && toVrrp.holds.length === 0)).toBe(
      true,
    );
    expect((await lb2.state()).overrides).toMatchObject([{ realserver: 'web1', owner: 'ann', reason: 'disk' }]);
    await runUntil(() => lb2.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2');
    await lb2.request('POST', '/v1/undrain', { realservers: ['web1'] });
    await runUntil(async () => (await lb1.state()).overrides).toEqual([]);
    expect(lb1.lines.some((line) => line.includes('set by ann was removed, synced from lb2'))).toBe(true);
  });
});
