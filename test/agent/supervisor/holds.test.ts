import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { runUntil } from '../../virtual-clock.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
beforeEach(async () => {
  agent = new VirtualAgent();
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1] })));
});

const hold = (more: object = {}) =>
  agent.request('POST', '/v1/hold', { owner: 'ann@ops', instance: 'public', ...more });
const release = (body?: object) => agent.request('POST', '/v1/release', body);
const lastHolds = () => {
  const last = agent.vrrp?.received.findLast(({ type }) => type === 'holds');
  return last?.type === 'holds' ? last.holds.map(({ instance, reason }) => `${instance}: ${reason}`) : undefined;
};

describe('a hold', () => {
  it('is sent to the VRRP process immediately, and again after that process restarts', async () => {
    const vrrp = agent.startVrrp();
    await runUntil(lastHolds).toEqual([]);
    expect(await hold({ reason: 'new cable' })).toMatchObject({ status: 200 });
    await runUntil(lastHolds).toEqual(['public: ann@ops to end the hold (new cable)']);
    vrrp.close();
    agent.startVrrp();
    await runUntil(lastHolds).toEqual(['public: ann@ops to end the hold (new cable)']);
    await release();
    await runUntil(lastHolds).toEqual([]);
  });

  it('lasts ten minutes by default, appears in the state, and survives a restart', async () => {
    await hold();
    await hold({ instance: null, owner: 'bob', forMs: 60_000 });
    await agent.restart();
    const { holds } = await agent.state();
    expect(holds?.map(({ instance, owner, since, until }) => [instance, owner, (until ?? 0) - since])).toEqual([
      ['public', 'ann@ops', 600_000],
      [null, 'bob', 60_000],
    ]);
  });

  it('expires and logs the expiry', async () => {
    const vrrp = agent.startVrrp();
    await runUntil(lastHolds).toEqual([]);
    await hold({ forMs: 200 });
    await runUntil(() => vrrp.received.some((toVrrp) => toVrrp.type === 'holds' && toVrrp.holds.length === 1)).toBe(
      true,
    );
    await runUntil(lastHolds).toEqual([]);
    expect((await agent.state()).holds).toEqual([]);
    // The hold ends on time, and the next reconciliation logs that.
    await runUntil(() =>
      agent.lines.filter((line) => line.includes('the hold on public placed by ann@ops has expired')),
    ).toHaveLength(1);
  });

  it('is not released together with the hold of another owner', async () => {
    await hold();
    await hold({ owner: 'bob' });
    expect(await release({ owner: 'ann@ops' })).toMatchObject({ json: { released: 1, holds: [{ owner: 'bob' }] } });
    expect(await release({ instance: 'other' })).toMatchObject({ json: { released: 0 } });
    expect(await release({ instance: 'public' })).toMatchObject({ json: { released: 1, holds: [] } });
  });

  it('is rejected for an unknown instance, an empty owner or an excessive duration', async () => {
    expect(await hold({ instance: 'private' })).toMatchObject({ status: 404 });
    expect(await hold({ owner: '' })).toMatchObject({ status: 400 });
    expect(await hold({ forMs: 1e9 })).toMatchObject({ status: 400 });
    expect((await agent.state()).holds).toEqual([]);
  });

  it('is dropped with a log message if holds.json is corrupt', async () => {
    await hold();
    await agent.stop();
    agent.fs.writeFileSync(join(agent.folder, 'holds.json'), '[{"instance": 1}]');
    await agent.start();
    expect((await agent.state()).holds).toEqual([]);
    expect(agent.lines.some((line) => line.includes('saved holds are missing: holds[0].instance'))).toBe(true);
  });
});

describe('a joining director', () => {
  const WAITING = ['public: the first advertisement from the MASTER'];
  const report = (advertsReceived: number) =>
    agent.vrrp?.send({
      type: 'report',
      latenessMs: { last: 0, worst: 0 },
      instances: [instanceReport({ advertsReceived })],
    });
  const joinInstance = async (instance: string) => {
    agent.fs.writeFileSync(join(agent.folder, 'joining.json'), JSON.stringify([{ instance, since: 1 }]));
    await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1] }), { generation: 2 }));
    agent.startVrrp();
  };

  it('is held across a restart until it has heard the MASTER, and never again afterwards', async () => {
    await joinInstance('public');
    await runUntil(lastHolds).toEqual(WAITING);
    await agent.restart();
    await runUntil(async () => {
      report(0);
      return (await agent.state()).vrrp.instances;
    }).toHaveLength(1);
    expect((await agent.state()).holds).toMatchObject([{ instance: 'public', owner: 'lvsctl join', until: null }]);
    expect(lastHolds()).toEqual(WAITING);
    report(1);
    await runUntil(lastHolds).toEqual([]);
    await agent.restart();
    expect((await agent.state()).holds).toEqual([]);
  });

  it('is released by an operator, but not together with the holds of an apply', async () => {
    await joinInstance('public');
    expect(await release({ owner: 'lvsctl apply' })).toMatchObject({ json: { released: 0 } });
    expect(await release()).toMatchObject({ json: { released: 1, holds: [] } });
  });

  it('stays held when the instance is renamed', async () => {
    await joinInstance('public');
    const renamed = webTopology({ ports: [1] }).replace('public:', 'front:');
    await agent.request('PUT', '/v1/config', storedConfig(renamed, { generation: 3 }));
    expect((await agent.state()).holds).toMatchObject([{ instance: 'front', owner: 'lvsctl join' }]);
  });

  it('is not held for an instance that the configuration does not have', async () => {
    await joinInstance('private');
    expect((await agent.state()).holds).toEqual([]);
  });
});
