/** A maintenance that meets a second fault, or resumes after one. */
import { describe, expect, it } from 'vitest';
import {
  createMaintenanceVerifier,
  summarizeFailures,
} from '../../../../src/controller/jobs/maintain/maintenance-verifier.ts';
import { createHostFailure, HostError } from '../../../../src/controller/reach/host-failure.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { FakeMaintenanceCluster } from './fake-cluster.ts';

const listWork = ({ log }) => log.filter((line) => line.startsWith('work on'));

describe('a host that an earlier run left drained', () => {
  async function failOnWeb1() {
    const cluster = new FakeMaintenanceCluster();
    cluster.ends.set('web1', {
      outcome: 'failed',
      failure: createHostFailure('web1', 'the command exited with code 1'),
    });
    await cluster.maintain(['web1']);
    cluster.connections.set('web1', 2);
    return cluster;
  }

  it('M2: stays drained if the next run gets Ctrl-C while it drains', async () => {
    const cluster = await failOnWeb1();
    cluster.onPause = () => (cluster.isStopping = true);
    expect([(await cluster.maintain(['web1'])).stop?.kind, cluster.out()]).toEqual(['interrupted', ['web1']]);
  });

  it('M2: stays drained if the drain of the next run times out', async () => {
    const cluster = await failOnWeb1();
    const { stop } = await cluster.maintain(['web1'], { timeoutMs: 5_000 });
    expect([stop?.kind, cluster.out()]).toEqual(['policy', ['web1']]);
  });
});

describe('a host on which an earlier run finished the work', () => {
  it.each(['lb2', 'web1'])('M3: is not done while it fails its tests: %s', async (host) => {
    const cluster = new FakeMaintenanceCluster();
    cluster.finished.set(host, Date.now());
    cluster.faults.set(host, 'it drops the requests');
    expect(await cluster.maintain([host, 'lb1'])).toMatchObject({
      hosts: [{ host, outcome: 'unhealthy' }],
      notBegun: ['lb1'],
    });
    expect(cluster.out()).toEqual(host === 'web1' ? [host] : []);
    cluster.faults.clear();
    expect((await cluster.maintain([host])).hosts).toMatchObject([{ outcome: 'done' }]);
    expect([listWork(cluster), cluster.out()]).toEqual([[], []]);
  });
});

describe('a role that moves to a drained host', () => {
  function setUp() {
    const cluster = new FakeMaintenanceCluster();
    cluster.primary = 'web2';
    return cluster;
  }

  it('returns the host in a resumed run, if its work is complete', async () => {
    const cluster = setUp();
    cluster.drainedBy('ann@ops', 'web2', 'lvsctl maintain: reboot');
    cluster.finished.set('web2', Date.now());
    expect(await cluster.maintain(['web2'])).toMatchObject({ stop: null, hosts: [{ outcome: 'done' }] });
    expect([cluster.out(), listWork(cluster)]).toEqual([[], []]);
  });

  it('names undrain at once, if its work is not complete', async () => {
    const cluster = setUp();
    cluster.drainedBy('ann@ops', 'web2', 'lvsctl maintain: reboot');
    const { stop } = await cluster.maintain(['web1', 'web2']);
    expect(stop).toMatchObject({ kind: 'policy', message: expect.stringContaining('run lvsctl undrain web2') });
    expect([cluster.nowMs, listWork(cluster)]).toEqual([0, []]);
  });

  it('ends a drain that still waits for a reader', async () => {
    const cluster = setUp();
    cluster.connections.set('web1', 1);
    cluster.onPause = () => (cluster.primary = cluster.nowMs < 5_000 ? 'web2' : 'web1');
    const { stop } = await cluster.maintain(['web1']);
    expect(stop?.message).toContain('web1 is the only realserver with the role');
    expect([cluster.nowMs, cluster.out(), listWork(cluster)]).toEqual([5_000, [], []]);
  });
});

it('ends a drain once the other realservers have failed', async () => {
  const cluster = new FakeMaintenanceCluster();
  cluster.connections.set('web1', 1);
  cluster.onPause = () => cluster.nowMs >= 5_000 && cluster.unhealthy.set('web2', 'connection refused');
  const { stop } = await cluster.maintain(['web1']);
  expect(stop?.message).toMatch(/^cannot keep web1 drained, because other realservers no longer serve/);
  expect([cluster.nowMs, cluster.out(), listWork(cluster)]).toEqual([5_000, [], []]);
});

it('maintains a healthy host of a service that the topology gives no weight', async () => {
  const cluster = new FakeMaintenanceCluster();
  for (const realserver of cluster.config.services[0].realservers) realserver.weight = 0;
  cluster.withoutWeight.add('web1').add('web2');
  expect([(await cluster.maintain(['web1'])).stop, listWork(cluster).length]).toEqual([null, 1]);
});

it('M4: keeps waiting for a resync if a poll is missed', async () => {
  const cluster = new FakeMaintenanceCluster();
  cluster.onWork = () => {
    cluster.backupResyncs = [{ director: 'lb1', state: 'running', problem: null, copied: 5, size: 10 }];
  };
  cluster.onPause = () => {
    cluster.unresponsive[cluster.nowMs === 2_000 ? 'add' : 'delete']('lb2');
    if (cluster.nowMs >= 90_000) cluster.backupResyncs = undefined;
  };
  expect((await cluster.maintain(['lb2'])).hosts).toMatchObject([{ outcome: 'done', seconds: 90 }]);
});

describe('an exception while a host is taken out', () => {
  it('M8: returns the host to service', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.connections.set('web1', 2);
    const reporter = { warn() {}, done() {}, line() {}, doing: () => expect.unreachable('a broken display') };
    const { stop, notBegun } = await cluster.maintain(['web1'], { reporter });
    expect([stop?.message, notBegun, cluster.out()]).toEqual([
      expect.stringContaining('a broken display'),
      ['web1'],
      [],
    ]);
  });

  it('M8: reports the drain if no director answers any more', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.connections.set('web1', 2);
    cluster.onPause = () => {
      cluster.unresponsive.add('lb1').add('lb2');
      cluster.onRequest = () => expect.unreachable('the SSH connection was lost');
    };
    expect(await cluster.maintain(['web1'])).toMatchObject({
      notBegun: ['web1'],
      drained: [{ realserver: 'web1', owner: 'ann@ops' }],
      unread: [{ director: 'lb1' }, { director: 'lb2' }],
    });
  });
});

describe('a director that rejects the drain', () => {
  function rejectDrains(onAttempt = () => {}) {
    const cluster = new FakeMaintenanceCluster();
    const attempts = [];
    cluster.withoutDrains.add('lb2');
    cluster.onRequest = (director, path) => {
      if (director !== 'lb2' || path !== '/v1/drain') return;
      onAttempt(cluster);
      // A loop without a pause would never reach its deadline on the fake clock.
      if (attempts.push(cluster.nowMs) > 20) cluster.nowMs += 600_000;
      throw new HostError('lb2', 'unknown realserver web1');
    };
    return { cluster, attempts };
  }

  it('M11: is asked again a few times, after a pause', async () => {
    const { cluster, attempts } = rejectDrains();
    expect((await cluster.maintain(['web1'])).stop?.message).toBe('lb2: unknown realserver web1');
    expect([attempts.length, new Set(attempts).size, listWork(cluster)]).toEqual([5, 5, []]);
  });

  it('M11: is not asked again after Ctrl-C', async () => {
    const { cluster, attempts } = rejectDrains((own) => (own.isStopping = true));
    expect([(await cluster.maintain(['web1'])).stop?.kind, attempts.length]).toEqual(['interrupted', 1]);
  });
});

it('stops if a MASTER role returns to the director', async () => {
  const cluster = new FakeMaintenanceCluster();
  let yields = 0;
  cluster.onRequest = (_director, path) => {
    if (path === '/v1/lame-duck/end' && ++yields < 5) cluster.master = 'lb1';
  };
  const { stop } = await cluster.maintain(['lb1']);
  expect([stop?.message, listWork(cluster)]).toEqual([
    expect.stringMatching(/^cannot take lb1 out of service: lb1 is MASTER of \S+ again/),
    [],
  ]);
});

it('verifies the cluster if Ctrl-C comes during the last batch, and keeps the records if that fails', async () => {
  const cluster = new FakeMaintenanceCluster();
  cluster.onWork = () => {
    cluster.isStopping = true;
    cluster.faults.set('cluster', 'public has two MASTERs');
  };
  expect((await cluster.maintain(['web1'])).verification?.passed).toBe(false);
  expect(cluster.log).not.toContain('forget web1');
});

describe('a test whose director does not answer', () => {
  const access = { config: loadExampleTopology('dr'), connections: new Map() };
  const verifier = createMaintenanceVerifier((_realservers, work) => work(access));

  it('is not passed by a realserver', async () => {
    const findings = await verifier.verifyRealserver({ realserver: 'web1', services: ['http'], isWhole: true });
    expect(summarizeFailures(findings)?.why).toContain('the paths through lb1 were not verified');
  });

  it('is not passed by that director', async () => {
    expect(summarizeFailures(await verifier.verifyDirector('lb2'))?.why).toBe('lb2: this run has no connection to it');
  });

  it('is not passed by the cluster', async () => {
    expect((await verifier.verifyCluster()).passed).toBe(false);
  });
});
