/** Tests incompatible VRRP changes, for which every BACKUP is held until all directors are updated. */
import { describe, expect, it } from 'vitest';
import { formatPlan } from '../../../../src/controller/commands/plan/render.ts';
import { findPins } from '../../../../src/controller/judge/plan/incompatible-vrrp.ts';
import { planHosts } from '../../../../src/controller/judge/plan/plan.ts';
import { createStyle } from '../../../../src/controller/output/style.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';

const changed = (change: Partial<InstanceConfig>, name: 'dr' | 'dual-master' = 'dr'): Config => ({
  ...loadExampleTopology(name),
  instances: loadExampleTopology(name).instances.map((instance) => ({ ...instance, ...change })),
});
const multicast = changed({ transport: 'multicast' });

/** Returns a cluster in which lb1 is MASTER of all instances and lb2 is BACKUP. */
async function running(name: 'dr' | 'dual-master' = 'dr'): Promise<SimulatedCluster> {
  const cluster = new SimulatedCluster();
  cluster.host('lb2').role = () => 'BACKUP';
  await cluster.apply(loadExampleTopology(name));
  cluster.log.length = 0;
  return cluster;
}

const agentRequests = (cluster: SimulatedCluster): string[] =>
  cluster.log.filter((line) => /^lb.: (agent|\/v1)/.test(line) && !line.endsWith(': agent'));
const held = (cluster: SimulatedCluster) =>
  ['lb1', 'lb2'].map((name) => cluster.host(name).holds.map((hold) => hold.instance));

describe('plan', () => {
  it('marks an incompatible VRRP change', async () => {
    const cluster = await running();
    const { hosts, shared } = await cluster.runs(multicast);
    const plans = planHosts(
      hosts.map(({ target, connection, facts }) => ({ target, connection, facts })),
      shared,
    );
    expect(formatPlan(plans, createStyle(false), false)).toContain(
      '  ! VRRP public: transport unicast → multicast  (incompatible change: BACKUPs cannot take over until all directors are updated)\n',
    );
    expect(plans.flatMap(({ problems }) => problems.filter((problem) => problem.includes('leaves out')))).toEqual([]);
  });

  it('marks nothing for compatible changes or a new virtual router', async () => {
    const cluster = await running();
    for (const config of [
      changed({ advertIntervalMs: 500 }),
      loadExampleTopology('tun'),
      loadExampleTopology('dual-master'),
    ]) {
      expect((await cluster.runs(config)).shared.pins).toEqual([]);
    }
    expect((await new SimulatedCluster().runs(loadExampleTopology('dr'))).shared.pins).toEqual([]);
  });

  it('reports a problem if a director of the instance is left out', async () => {
    const cluster = await running();
    const { hosts, shared } = await cluster.runs(multicast);
    const snapshots = hosts
      .filter(({ target }) => target.wanted.host !== 'lb1')
      .map(({ target, connection, facts }) => ({ target, connection, facts }));
    const pins = findPins(snapshots);
    expect(pins).toEqual([
      { instance: 'public', why: ['transport unicast → multicast'], leftOut: ['lb1'], unmanaged: [] },
    ]);
    const [plan] = planHosts(snapshots, { ...shared, pins });
    expect(plan?.problems).toContainEqual(
      expect.stringMatching(/^the change to VRRP public .* but this run leaves out lb1; do not exclude any director/),
    );
  });

  it('matches instances by VIP, not by name', async () => {
    const cluster = await running();
    const renamed = changed({ name: 'front', vrid: 77 });
    expect((await cluster.runs(renamed)).shared.pins).toMatchObject([{ instance: 'front', why: ['VRID 51 → 77'] }]);
  });

  it('uses the parameters that an older agent reports', async () => {
    const cluster = await running();
    for (const name of ['lb1', 'lb2']) {
      const { state } = cluster.host(name);
      const instances = state!.vrrp.instances.map(({ speech: _, ...rest }) => rest);
      cluster.host(name).state = { ...state!, vrrp: { ...state!.vrrp, instances } };
    }
    expect((await cluster.runs(multicast)).shared.pins).toEqual([]);
    expect((await cluster.runs(changed({ vrid: 77 }))).shared.pins).toMatchObject([{ why: ['VRID 51 → 77'] }]);
  });
});

describe('apply', () => {
  it('holds the BACKUP before the first director changes and releases it after the last', async () => {
    const cluster = await running();
    expect((await cluster.apply(multicast)).ended).toBe('done');
    const order = cluster.log.filter((line) => line.startsWith('lb') && !line.includes('managed'));
    const at = (line: string): number => order.indexOf(line);
    expect(at('lb2: /v1/hold public')).toBeGreaterThanOrEqual(0);
    expect(at('lb2: /v1/hold public')).toBeLessThan(order.indexOf('lb1: agent'));
    expect(at('lb2: /v1/release lvsctl apply')).toBeGreaterThan(order.lastIndexOf('lb1: agent'));
    expect(order.some((line) => line.startsWith('lb1: /v1/hold'))).toBe(false);
    expect([held(cluster), await cluster.pendingChanges(multicast)]).toEqual([[[], []], []]);
  });

  it('holds each instance on the directors that are not its MASTER', async () => {
    const cluster = new SimulatedCluster();
    const [blue, green] = loadExampleTopology('dual-master').instances.map(({ name }) => name);
    cluster.host('lb1').role = (name) => (name === blue ? 'MASTER' : 'BACKUP');
    cluster.host('lb2').role = (name) => (name === green ? 'MASTER' : 'BACKUP');
    await cluster.apply(loadExampleTopology('dual-master'));
    cluster.log.length = 0;
    expect((await cluster.apply(changed({ transport: 'multicast' }, 'dual-master'))).ended).toBe('done');
    expect(agentRequests(cluster)).toEqual([
      `lb1: /v1/hold ${green}`,
      `lb2: /v1/hold ${blue}`,
      'lb1: /v1/release lvsctl apply',
      'lb2: /v1/release lvsctl apply',
    ]);
  });

  it('keeps the hold if the MASTER fails to update, and the next apply releases it', async () => {
    const cluster = await running();
    cluster.host('lb1').failing = 'agent';
    expect((await cluster.apply(multicast)).ended).toBe('failed');
    expect(held(cluster)).toEqual([[], ['public']]);
    cluster.host('lb1').failing = null;
    expect((await cluster.apply(multicast)).ended).toBe('done');
    expect([held(cluster), await cluster.pendingChanges(multicast)]).toEqual([[[], []], []]);
  });

  it('plans and releases a hold left by an earlier apply, even if nothing else changes', async () => {
    const cluster = await running();
    await cluster.apply(multicast);
    cluster.host('lb2').holds = [{ instance: 'public', owner: 'lvsctl apply', reason: null, since: 1, until: 2 }];
    cluster.host('lb2').state!.holds = cluster.host('lb2').holds;
    expect(await cluster.pendingChanges(multicast)).toEqual(['lb2: hold on VRRP instance public']);
    expect((await cluster.apply(multicast)).ended).toBe('done');
    expect(held(cluster)).toEqual([[], []]);
  });

  it("does not release an operator's hold", async () => {
    const cluster = await running();
    const own = { instance: 'public', owner: 'ann', reason: null, since: 1, until: 2 };
    cluster.host('lb2').holds = [own];
    cluster.host('lb2').state!.holds = [own];
    expect((await cluster.apply(multicast)).ended).toBe('done');
    expect(cluster.host('lb2').holds).toEqual([own]);
  });

  it('changes no director if an agent is too old to support holds', async () => {
    const old = await running();
    const { holds: _, ...state } = old.host('lb2').state!;
    old.host('lb2').state = state;
    const { ended, hosts } = await old.apply(multicast);
    expect(ended).toBe('failed');
    expect(hosts.flatMap(({ failure }) => failure?.message ?? [])).toEqual([
      'lb2: cannot force this director to stay BACKUP because its agent is too old.',
    ]);
    expect(old.log.filter((line) => /^lb.: (?!managed)/.test(line) && line.includes('agent'))).toEqual([]);
  });

  it('holds a new director before its agent first starts', async () => {
    const cluster = new SimulatedCluster();
    const both = loadExampleTopology('dr');
    const alone = {
      ...both,
      directors: both.directors.slice(0, 1),
      instances: both.instances.map((instance) => ({ ...instance, speakers: instance.speakers.slice(0, 1) })),
    };
    await cluster.apply(alone);
    cluster.host('lb2').role = () => 'BACKUP';
    cluster.log.length = 0;
    expect((await cluster.apply(both)).ended).toBe('done');
    expect(cluster.log.indexOf('lb2: holds')).toBeGreaterThanOrEqual(0);
    expect(cluster.log.indexOf('lb2: holds')).toBeLessThan(cluster.log.indexOf('lb2: agent'));
    expect(cluster.log.at(-1)).toBe('lb2: /v1/release lvsctl apply');
    expect(held(cluster)).toEqual([[], []]);
  });
});

describe('agents whose state is unreadable', () => {
  const newVrid = changed({ vrid: 77 });

  async function runningNewerSchema(...directors) {
    const cluster = await running();
    for (const name of directors) Object.assign(cluster.host(name).state!, { schema: 2 });
    return cluster;
  }

  const listUpdates = (cluster) => cluster.log.filter((line) => line.endsWith(': agent'));

  it('do not hide an incompatible change', async () => {
    const cluster = await runningNewerSchema('lb1', 'lb2');
    expect((await cluster.runs(newVrid)).shared.pins).toMatchObject([{ why: ['VRID 51 → 77'] }]);
    expect((await cluster.runs(multicast)).shared.pins).toMatchObject([{ why: ['transport unicast → multicast'] }]);
  });

  it('are not updated if a BACKUP among them would have to be held', async () => {
    const cluster = await runningNewerSchema('lb1', 'lb2');
    const { ended, hosts } = await cluster.apply(newVrid);
    expect([ended, listUpdates(cluster)]).toEqual(['failed', []]);
    expect(hosts.flatMap(({ failure }) => failure ?? [])).toMatchObject([
      {
        message: "lb2: cannot force this director to stay BACKUP because lvsctl cannot read its agent's state.",
        hints: [expect.stringContaining('Apply the previous topology first')],
      },
    ]);
  });

  it('are replaced without a hold, and then accept the incompatible change', async () => {
    const cluster = await runningNewerSchema('lb1', 'lb2');
    expect((await cluster.apply(loadExampleTopology('dr'))).ended).toBe('done');
    expect([listUpdates(cluster), agentRequests(cluster)]).toEqual([['lb2: agent', 'lb1: agent'], []]);
    expect((await cluster.apply(newVrid)).ended).toBe('done');
  });

  it('do not block the change if only the MASTER is among them', async () => {
    const cluster = await runningNewerSchema('lb1');
    expect((await cluster.apply(newVrid)).ended).toBe('done');
    expect(agentRequests(cluster)).toEqual(['lb2: /v1/hold public', 'lb2: /v1/release lvsctl apply']);
  });
});
