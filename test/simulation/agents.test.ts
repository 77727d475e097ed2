/** Tests how the components and the rules work together, with several whole agents and the default timers. */
import { expect, it, vi } from 'vitest';
import { takeSnapshot } from '../../src/agent/decisions/agent-view.ts';
import { listInstanceServices, listObstacles } from '../../src/agent/decisions/obstacles.ts';
import { idleLines } from '../agent/resync/fixtures.ts';
import { ROUTED_VIP, VIP } from './site.ts';
import { startCluster } from './story.ts';

async function start(settings = {}) {
  const cluster = await startCluster({ directors: 3, ...settings });
  const roles = () => cluster.directors.map((own) => readState(own).vrrp.instances[0].state).join(' ');
  const countLines = (pattern) => cluster.lines.filter((line) => pattern.test(line)).length;
  return { cluster, directors: cluster.directors, roles, countLines };
}

const readState = ({ supervisor }) => supervisor.state();

function readObstacles({ supervisor }) {
  const { view } = supervisor.components;
  return listObstacles(view, listInstanceServices(view, 'public')).map(({ kind }) => kind);
}

async function restart(cluster, director) {
  void director.stop('supervisor').then(() => director.start('supervisor'));
  await cluster.run(10);
}

it('moves the role away from a director that cannot serve, past one that is held', async () => {
  const { cluster, directors, roles } = await start();
  const [lb1, lb2, lb3] = directors;
  expect([roles(), readObstacles(lb1), readState(lb1).alarms]).toEqual(['MASTER BACKUP BACKUP', [], []]);
  await lb2.request('/v1/hold', { owner: 'ops' });
  cluster.outages.add((name, realserver) => name === 'lb1' && realserver !== 'api1');
  await cluster.run(60);
  expect([roles(), readObstacles(lb3)]).toEqual(['BACKUP BACKUP MASTER', []]);
  expect(readObstacles(lb1)).toContain('fail-open');
  expect(readState(lb1).vrrp.instances[0].waitingFor).toContain('the checks of service web to recover here');
  expect(cluster.lines.join()).toContain('leaving the VIPs to lb3: the checks of service web fail here, but');
  expect(cluster.lines.join()).toContain('automatic failover: the checks of service web fail here, but not on lb3');
  cluster.outages.clear();
  await cluster.run(15);
  expect([roles(), readState(lb1).alarms, readState(lb1).holds]).toEqual(['BACKUP BACKUP MASTER', [], []]);
});

it('moves the role less and less often if the failure follows the role', async () => {
  const { cluster, directors } = await start({ directors: 2 });
  cluster.outages.add((name) => directors.some((own) => own.name === name && own.holds(VIP)));
  await cluster.run(1_200);
  const moves = cluster.lines.filter((line) => line.includes('vrrp.auto_failover_started'));
  expect(moves.map((line) => Math.floor(Number.parseFloat(line) / 60))).toEqual([0, 0, 5, 10]);
});

it('steps down when errors in the table have lasted for 10 seconds, unless the peers have them too', async () => {
  const { cluster, directors, roles } = await start({ directors: 2 });
  const breakTable = ({ kernel }) => vi.spyOn(kernel.ipvs, 'read').mockRejectedValue(new Error('out of memory'));
  const reads = directors.map(breakTable);
  await cluster.run(30);
  expect(roles()).toBe('MASTER BACKUP');
  for (const read of reads) read.mockRestore();
  await cluster.run(5);
  breakTable(directors[0]);
  await cluster.run(9);
  expect([roles(), readObstacles(directors[0])]).toEqual(['MASTER BACKUP', ['table-errors']]);
  await cluster.run(6);
  expect(roles()).toBe('BACKUP MASTER');
  expect(cluster.lines.join()).toContain('automatic failover: the IPVS table has errors here, but not on lb2');
});

it('restrains and guards a director that boots without a network', async () => {
  const { cluster, directors, roles } = await start();
  const [lb1] = directors;
  lb1.powerOff();
  cluster.network.cuts.add(({ from, to }) => from === 'lb1' || to === 'lb1');
  cluster.boot(lb1);
  await cluster.run(30);
  expect([roles(), lb1.kernel.firewall.guardRules]).toMatchObject([
    'MASTER MASTER BACKUP',
    [{ kind: 'refusal' }, { kind: 'delay' }],
  ]);
  cluster.network.cuts.clear();
  await cluster.run(15);
  expect([roles(), lb1.kernel.firewall.guardRules]).toEqual(['BACKUP MASTER BACKUP', []]);
});

it('keeps a BACKUP that hears only peer sync from taking over, and raises an alarm', async () => {
  const { cluster, directors, countLines } = await start({ directors: 2 });
  cluster.network.cuts.add(({ protocol }) => protocol === 'vrrp');
  await cluster.run(20);
  await restart(cluster, directors[0]);
  expect(readState(directors[1]).alarms).toEqual([
    expect.stringMatching(/^public receives no advertisements from lb1/),
  ]);
  expect(countLines(/lb2 vrrp: public is MASTER/)).toBe(0);
  directors[0].powerOff();
  await cluster.run(11);
  expect([directors[1].holds(VIP), cluster.isServed(VIP)]).toEqual([true, true]);
});

it('does not blame the firewall for the silence of an interface that has lost its address', async () => {
  const { cluster, directors, roles } = await start({ directors: 2 });
  const [, lb2] = directors;
  const own = { interface: 'eth1', address: lb2.address, prefixLength: 24, scope: 'global', validSeconds: null };
  const listCodes = () => readState(lb2).findings.map(({ code }) => code);
  cluster.network.cuts.add(({ protocol }) => protocol === 'vrrp');
  lb2.kernel.addresses.remove(own);
  await cluster.run(20);
  expect([roles(), listCodes()]).toEqual(['MASTER FAULT', expect.not.arrayContaining(['agent.adverts_lost'])]);
  lb2.kernel.addresses.add(own);
  await cluster.run(20);
  expect([roles(), listCodes()]).toEqual(['MASTER BACKUP', ['agent.adverts_lost']]);
});

it('takes its clients back from a second MASTER whose advertisements were all lost', async () => {
  const { cluster, directors, roles } = await start({ directors: 2, hasClients: false });
  const isBetweenDirectors = ({ from, to }) => from.startsWith('lb') && to.startsWith('lb');
  cluster.network.cuts.add(isBetweenDirectors);
  await cluster.run(10);
  expect([roles(), cluster.listNextHops(VIP)]).toEqual(['MASTER MASTER', [directors[1]]]);
  cluster.network.cuts.add(({ from, protocol }) => from === 'lb2' && protocol === 'vrrp');
  cluster.network.cuts.delete(isBetweenDirectors);
  await cluster.run(2.2);
  expect([roles(), cluster.listNextHops(VIP)]).toEqual(['MASTER BACKUP', [directors[0]]]);
});

it('announces nothing when the supervisor of either director restarts', async () => {
  const { cluster, directors } = await start({ directors: 2 });
  await cluster.run(5);
  const announce = vi.spyOn(cluster.network.arp, 'set');
  for (const director of directors) await restart(cluster, director);
  expect(announce).not.toHaveBeenCalled();
});

it('announces from a new director only when it has the drains and the connections', async () => {
  const { cluster, directors } = await start({ kind: 'bgp', directors: 2 });
  const [lb1, lb2] = directors;
  lb2.powerOff();
  await lb1.request('/v1/drain', { realservers: ['web1'], owner: 'ops' });
  const listing = Promise.withResolvers();
  lb1.kernel.connectionTable.lines = idleLines(3, { virtual: [ROUTED_VIP, 80], destination: ['10.9.1.22', 80] });
  lb1.kernel.connectionTable.afterPage = () => listing.promise;
  cluster.boot(lb2);
  await cluster.run(12);
  expect(readState(lb2).bgp.announcements).toMatchObject([{ reason: 'the resync is still copying connections' }]);
  listing.resolve();
  await cluster.run(2);
  expect(readState(lb2)).toMatchObject({ overrides: [{ realserver: 'web1' }] });
  expect([cluster.listNextHops(ROUTED_VIP), lb2.kernel.connectionTable.loaded.length]).toEqual([directors, 3]);
});

it('leaves the mh table of an announced VIP alone once it is complete', async () => {
  const { cluster, directors } = await start({ kind: 'bgp', directors: 1 });
  const { changes } = directors[0].kernel.ipvs;
  expect(changes.splice(0)).toContainEqual(expect.objectContaining({ op: 'new-destination' }));
  await cluster.run(10);
  expect(changes).toEqual([]);
});

it('saves a hold when its own disk has space again, and keeps it and the role over a restart', async () => {
  const { cluster, directors, roles } = await start();
  const [lb1] = directors;
  lb1.isDiskFull = true;
  for (const director of directors) await director.request('/v1/hold', { owner: 'ops' });
  expect(directors.map((own) => readState(own).alarms.join().includes('ENOSPC'))).toEqual([true, false, false]);
  lb1.isDiskFull = false;
  await cluster.run(2);
  await restart(cluster, lb1);
  expect([roles(), readState(lb1).holds]).toMatchObject(['MASTER BACKUP BACKUP', [{ owner: 'ops' }]]);
});

it('repeats a run exactly, however often the view is read', async () => {
  const record = async (observe) => {
    const { cluster, directors } = await start();
    cluster.outages.add((name) => name === 'lb1');
    cluster.network.disturbances.add({ loss: 0.1, delayMs: 200 });
    for (let step = 0; step < 200; step++) {
      await cluster.run(0.25);
      for (const { supervisor } of directors) observe(supervisor.components.view);
    }
    return cluster.lines;
  };
  const first = await record(() => {});
  expect(first.join()).toContain('vrrp.auto_failover_started');
  expect(await record(takeSnapshot)).toEqual(first);
});

it('reads the view without touching a service or a check', async () => {
  const { view, checks } = (await start({ kind: 'bgp' })).directors[0].supervisor.components;
  const reads = [
    vi.spyOn(view.stored.config, 'services', 'get'),
    ...[...checks.prober.plan.probes.keys()].map((key) => vi.spyOn(checks.prober.getState(key), 'verdict', 'get')),
    vi.spyOn(checks.policies, 'getRating'),
  ];
  expect(listObstacles(takeSnapshot(view))).toEqual([]);
  expect(reads.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0, 0, 0, 0]);
});
