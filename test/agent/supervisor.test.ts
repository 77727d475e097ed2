/** Tests how the components and the rules work together, with several whole agents and the default timers. */
import { expect, it, vi } from 'vitest';
import { takeSnapshot } from '../../src/agent/decisions/agent-view.ts';
import { getInstanceGroup, listObstacles } from '../../src/agent/decisions/obstacles.ts';
import { InProcessCluster } from './in-process-cluster.ts';
import { idleLines } from './resync/fixtures.ts';

const VIP = '10.9.0.100';
const ROUTED_VIP = '10.9.9.100';
const buildTopology = (vip, vips) => `
cluster: test
directors: { lb1: { dip: { eth1: 10.9.0.1 } }, lb2: { dip: { eth1: 10.9.0.2 } }, lb3: { dip: { eth1: 10.9.0.3 } } }
realservers: { web1: { rip: 10.9.0.21 }, web2: { rip: 10.9.0.22 }, web3: { rip: 10.9.0.23 } }
services: { http: { listen: "${vip}:80", mode: dr, checks: [{ tcp: 80 }] } }
${vips}`;
const VRRP = buildTopology(VIP, `vrrp: { public: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2, lb3] } }`);
const BGP = buildTopology(ROUTED_VIP, `bgp: { daemon: external, announce: { public: { vips: [${ROUTED_VIP}] } } }`);

async function start(topology, names = ['lb1', 'lb2', 'lb3']) {
  const cluster = new InProcessCluster();
  const agents = await Promise.all(names.map((name) => cluster.boot(topology, name)));
  await cluster.run(20);
  return { cluster, agents, roles: () => agents.map(({ state }) => state.vrrp.instances[0].state).join(' ') };
}

function readObstacles({ supervisor }) {
  const { view } = supervisor.components;
  return listObstacles(view, getInstanceGroup(view, 'public')).map(({ kind }) => kind);
}

it('moves the role away from a director that cannot serve, past one that is held', async () => {
  const { cluster, agents, roles } = await start(VRRP);
  const [lb1, lb2, lb3] = agents;
  expect([roles(), readObstacles(lb1), lb1.state.alarms]).toEqual(['MASTER BACKUP BACKUP', [], []]);
  await lb2.post('/v1/hold', { owner: 'ops' });
  lb1.reachesRealservers = false;
  await cluster.run(60);
  expect([roles(), readObstacles(lb3)]).toEqual(['BACKUP BACKUP MASTER', []]);
  expect(readObstacles(lb1)).toContain('fail-open');
  expect(lb1.state.vrrp.instances[0].waitingFor).toContain('the checks of service http to pass here');
});

it('steps down when errors in the table have lasted for 10 seconds', async () => {
  const { cluster, agents, roles } = await start(VRRP);
  vi.spyOn(agents[0].ipvs, 'read').mockRejectedValue(new Error('out of memory'));
  await cluster.run(9);
  expect([roles(), readObstacles(agents[0])]).toEqual(['MASTER BACKUP BACKUP', ['table-errors']]);
  await cluster.run(6);
  expect(roles()).toBe('BACKUP MASTER BACKUP');
});

it('restrains and guards a director that boots without a network', async () => {
  const { cluster, agents, roles } = await start(VRRP, ['lb2', 'lb3']);
  cluster.segment.lan.delaysMs = (...ends) => (ends.includes('lb1') ? [] : [0]);
  cluster.datagrams.cut.add('10.9.0.1');
  const lb1 = await cluster.boot(VRRP, 'lb1');
  lb1.reachesRealservers = false;
  agents.unshift(lb1);
  await cluster.run(30);
  expect([roles(), lb1.firewall.guardRules]).toMatchObject([
    'MASTER MASTER BACKUP',
    [{ kind: 'refusal' }, { kind: 'delay' }],
  ]);
  cluster.segment.lan.delaysMs = () => [0];
  cluster.datagrams.cut.clear();
  lb1.reachesRealservers = true;
  await cluster.run(10);
  expect([roles(), lb1.firewall.guardRules]).toEqual(['BACKUP MASTER BACKUP', []]);
});

it.each(['works', 'returns later'])(
  'announces the VIPs after a second MASTER whose advertisements were all lost, if peer sync %s',
  async (peerSync) => {
    const { cluster, agents, roles } = await start(VRRP, ['lb1', 'lb2']);
    const [lb1] = agents;
    cluster.segment.lan.delaysMs = () => [];
    if (peerSync !== 'works') cluster.datagrams.cut.add('10.9.0.2');
    lb1.frames.length = 0;
    await cluster.run(10);
    expect([roles(), lb1.frames.length]).toEqual(['MASTER MASTER', 0]);
    cluster.segment.lan.delaysMs = (from) => (from === 'lb1' ? [0] : []);
    await cluster.run(1.1);
    cluster.datagrams.cut.clear();
    if (peerSync !== 'works') await cluster.run(1.1);
    expect([roles(), lb1.frames.length]).toEqual(['MASTER BACKUP', 5]);
  },
);

it('announces nothing when the supervisor of either director restarts', async () => {
  const { cluster, agents } = await start(VRRP, ['lb1', 'lb2']);
  agents[0].frames.length = 0;
  for (const agent of agents) {
    await agent.supervisor.stop();
    await agent.startSupervisor();
    await cluster.run(10);
  }
  expect(agents[0].frames).toEqual([]);
});

it('announces from a new director only when it has the drains and the connections', async () => {
  const { cluster, agents } = await start(BGP, ['lb1']);
  const [lb1] = agents;
  await lb1.post('/v1/drain', { realservers: ['web1'], owner: 'ops' });
  const listing = Promise.withResolvers();
  const table = await lb1.ipvs.read();
  vi.spyOn(lb1.ipvs, 'read').mockResolvedValue(
    table.map((entry) => ({ ...entry, destinations: entry.destinations.map((own) => ({ ...own, active: 1 })) })),
  );
  lb1.connectionTable.lines = idleLines(3, { virtual: [ROUTED_VIP, 80], destination: ['10.9.0.22', 80] });
  lb1.connectionTable.afterPage = () => listing.promise;
  await cluster.run(1);
  const lb2 = await cluster.boot(BGP, 'lb2');
  await cluster.run(12);
  expect(lb2.state.bgp.announcements).toMatchObject([{ reason: 'the resync is still copying connections' }]);
  listing.resolve();
  await cluster.run(2);
  expect(lb2.state).toMatchObject({ overrides: [{ realserver: 'web1' }] });
  expect([lb2.announcementNetwork.on('lvs0'), lb2.connectionTable.loaded.length]).toEqual([{ [ROUTED_VIP]: 10 }, 3]);
});

it('leaves the mh table of an announced VIP alone once it is complete', async () => {
  const { cluster, agents } = await start(BGP, ['lb1']);
  const { changes } = agents[0].ipvs;
  expect(changes.splice(0)).toContainEqual(expect.objectContaining({ op: 'new-destination' }));
  await cluster.run(10);
  expect(changes).toEqual([]);
});

it('saves a hold when its own disk has space again, and keeps it and the role over a restart', async () => {
  const { cluster, agents, roles } = await start(VRRP);
  const [lb1] = agents;
  const write = vi.spyOn(lb1.fs, 'writevSync').mockImplementation(() => {
    throw new Error('ENOSPC');
  });
  for (const agent of agents) await agent.post('/v1/hold', { owner: 'ops' });
  expect(agents.map(({ state }) => state.alarms.join().includes('ENOSPC'))).toEqual([true, false, false]);
  write.mockRestore();
  await cluster.run(2);
  await lb1.supervisor.stop();
  await lb1.startSupervisor();
  await cluster.run(5);
  expect([roles(), lb1.state.holds]).toMatchObject(['MASTER BACKUP BACKUP', [{ owner: 'ops' }]]);
});

it('repeats a run exactly, however often the view is read', async () => {
  const record = async (observe) => {
    const { cluster, agents } = await start(VRRP);
    agents[0].reachesRealservers = false;
    for (let step = 0; step < 200; step++) {
      await cluster.run(0.25);
      for (const { supervisor } of agents) observe(supervisor.components.view);
    }
    return [
      ...agents.flatMap(({ lines }) => lines),
      ...cluster.datagrams.sent.map(({ bytes }) => bytes.toString('hex')),
    ];
  };
  const first = await record(() => {});
  expect(first.join()).toContain('vrrp.auto_failover_started');
  expect(await record(takeSnapshot)).toEqual(first);
});

it('reads the view without touching a service or a check', async () => {
  const { view, checks } = (await start(BGP)).agents[0].supervisor.components;
  const reads = [
    vi.spyOn(view.stored.config, 'services', 'get'),
    ...[...checks.prober.plan.probes.keys()].map((key) => vi.spyOn(checks.prober.getState(key), 'verdict', 'get')),
    vi.spyOn(checks.policies, 'getReachability'),
  ];
  expect(listObstacles(takeSnapshot(view))).toEqual([]);
  expect(reads.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0, 0, 0]);
});
