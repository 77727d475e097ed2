/** Tests rolling maintenance: when each host is drained, what stops the run, and what state remains. */
import { describe, expect, it } from 'vitest';
import type { WorkResult } from '../../../../src/controller/jobs/maintain/maintenance-task.ts';
import { findOwnFailures } from '../../../../src/controller/jobs/maintain/maintenance-verifier.ts';
import { createHostFailure, HostError } from '../../../../src/controller/reach/host-failure.ts';
import { FakeMaintenanceCluster, START } from './fake-cluster.ts';

const broken = (host: string): WorkResult => ({
  outcome: 'failed',
  failure: createHostFailure(host, 'the command exited with code 100'),
});

describe('maintenance of realservers', () => {
  it('drains each host, waits for its connections, does the work and undrains it', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.connections.set('web1', 3);
    const { pause } = cluster.time;
    const seen: number[] = [];
    cluster.onWork = (host) => seen.push(cluster.connections.get(host) ?? 0);
    const time = {
      ...cluster.time,
      pause: (ms: number) => {
        cluster.connections.set('web1', Math.max(0, (cluster.connections.get('web1') ?? 0) - 1));
        return pause(ms);
      },
    };
    const end = await cluster.maintain(['web1', 'web2'], { time });
    expect(end).toMatchObject({
      stop: null,
      notBegun: [],
      hosts: [{ host: 'web1', outcome: 'done' }, { host: 'web2' }],
    });
    expect(cluster.log).toEqual([
      expect.stringContaining('because lvsctl cannot log in'),
      'work on web1 while web1 is out',
      'work on web2 while web2 is out',
      'forget web1 and web2',
    ]);
    expect([seen, cluster.out()]).toEqual([[0, 0], []]);
  });

  it('limits the batch size to what quorum allows', async () => {
    const cluster = new FakeMaintenanceCluster();
    const end = await cluster.maintain(['web1', 'web2'], { serial: [{ percent: 100 }] });
    expect(end.stop).toBeNull();
    expect(cluster.log.slice(0, 2)).toEqual(['work on web1 while web1 is out', 'work on web2 while web2 is out']);
  });

  it('drains no host while the others are down', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.unhealthy.set('web2', 'connection refused');
    const { stop, notBegun } = await cluster.maintain(['web1']);
    expect(stop).toMatchObject({
      kind: 'policy',
      message: expect.stringMatching(
        /^no host can be taken out of service: service http would lose its quorum: the total weight would drop from 1 to 0/,
      ),
    });
    expect([notBegun, cluster.out(), cluster.log]).toEqual([['web1'], [], []]);
  });

  it('undrains a host and skips its work if the drain times out', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.connections.set('web1', 2);
    const { stop } = await cluster.maintain(['web1', 'web2'], { timeoutMs: 30_000 });
    expect(stop).toMatchObject({
      kind: 'policy',
      message: expect.stringMatching(/^web1 is not empty after 30 s; remaining: 2 connections/),
    });
    expect([cluster.out(), cluster.log]).toEqual([[], [expect.stringContaining('cannot log in')]]);
  });

  it('continues after the timeout of the drain alone, and shows each step with its remaining time', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.connections.set('web1', 2);
    const [progress, warnings] = [[], []];
    const reporter = {
      doing: (_host, what) => progress.push(what),
      warn: (text) => warnings.push(text),
      done: () => {},
      line: () => {},
    };
    const end = await cluster.maintain(['web1'], { drainTimeoutMs: 2_000, onDrainTimeout: 'continue', reporter });
    expect(end).toMatchObject({
      stop: null,
      hosts: [{ outcome: 'done', drain: { outcome: 'continued', connections: 2 } }],
    });
    expect(warnings).toEqual(['web1: the drain timed out; continuing with 2 connections left']);
    expect(progress).toEqual([
      "step 1/4, draining (2s left): 2 connections left in the directors' entries",
      "step 1/4, draining (1s left): 2 connections left in the directors' entries",
      'step 2/4, working (30m00s left)',
      'step 3/4, checking health (5m00s left)',
      'step 3/4, checking health (5m00s left): lb1 has no new check result yet',
      'step 4/4, testing paths (30s left)',
    ]);
  });

  it('keeps a failed host drained and stops when --max-fail is exceeded', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.ends.set('web1', broken('web1'));
    const strict = await cluster.maintain(['web1', 'web2']);
    expect(strict).toMatchObject({ stop: { kind: 'policy' }, notBegun: ['web2'], hosts: [{ outcome: 'failed' }] });
    expect(cluster.overrides).toMatchObject([
      { realserver: 'web1', owner: 'ann@ops', reason: 'lvsctl maintain: reboot' },
    ]);
    cluster.ends.clear();
    expect(await cluster.maintain(['web1', 'web2'])).toMatchObject({ stop: null, notBegun: [] });
    expect(cluster.out()).toEqual([]);
  });

  it('keeps a host drained if it is unhealthy after the work', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = () => cluster.unhealthy.set('web2', 'connection refused');
    const { hosts } = await cluster.maintain(['web2']);
    expect(hosts).toMatchObject([
      { outcome: 'unhealthy', failure: { message: expect.stringMatching(/\(connection refused\) on lb1$/) } },
    ]);
    expect(cluster.out()).toEqual(['web2']);
  });

  it('waits for a new check result even if the host was never down', async () => {
    const cluster = new FakeMaintenanceCluster();
    let workedAt = 0;
    cluster.onWork = () => {
      workedAt = cluster.nowMs;
    };
    await cluster.maintain(['web1']);
    // The interval plus the timeout of the checks in dr.yaml.
    expect(cluster.nowMs - workedAt).toBeGreaterThanOrEqual(3_000);
  });
});

describe('an interruption', () => {
  it('undrains a host that is still draining', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.connections.set('web1', 2);
    const { pause } = cluster.time;
    const time = {
      ...cluster.time,
      pause: (ms: number) => {
        cluster.isStopping = cluster.nowMs > 5_000;
        return pause(ms);
      },
    };
    const { stop } = await cluster.maintain(['web1', 'web2'], { time });
    expect([stop?.kind, cluster.out(), cluster.log]).toEqual([
      'interrupted',
      [],
      [expect.stringContaining('cannot log in')],
    ]);
  });

  it('finishes the current host and starts no other', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = () => {
      cluster.isStopping = true;
    };
    const end = await cluster.maintain(['web1', 'web2']);
    expect(end).toMatchObject({
      stop: { kind: 'interrupted' },
      hosts: [{ host: 'web1', outcome: 'done' }],
      notBegun: ['web2'],
    });
    expect(cluster.out()).toEqual([]);
  });
});

describe('existing drains', () => {
  it('keeps a drain of another owner', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.drainedBy('bob@ops', 'web1', 'bad disk');
    expect((await cluster.maintain(['web1'])).stop).toBeNull();
    expect(cluster.overrides).toMatchObject([{ owner: 'bob@ops', reason: 'bad disk' }]);
    expect(cluster.log).toContain('web1 stays drained because bob@ops also drained it');
  });

  const earlier = { realserver: 'web1', owner: 'bob@ops', reason: 'a "slow" disk]', since: START, until: null };
  const weight = { ...earlier, service: 'http', weight: 5 };
  const inHttp = {
    hosts: [
      { name: 'web1', isDirector: false, drainTarget: { realserver: 'web1', services: ['http'], isWhole: false } },
    ],
  };

  it.each([
    ['all services', {}],
    ['one service', inHttp],
  ])('drains a realserver with a manual weight in %s, and restores the override', async (_title, scope) => {
    const cluster = new FakeMaintenanceCluster();
    cluster.overrides.push(weight);
    expect((await cluster.maintain(['web1'], scope)).stop).toBeNull();
    expect(cluster.log).toEqual(['work on web1 while web1 is out', 'forget web1']);
    expect(cluster.overrides).toEqual([{ ...weight, since: expect.any(Number) }]);
  });

  it('restores the override after a failed run is resumed', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.overrides.push(weight);
    cluster.ends.set('web1', broken('web1'));
    for (const _run of [1, 2]) await cluster.maintain(['web1'], inHttp);
    expect(cluster.overrides).toMatchObject([
      { weight: 0, reason: 'lvsctl maintain: reboot [replaces weight 5 by "bob@ops" for "a \\"slow\\" disk]"]' },
    ]);
    cluster.ends.clear();
    await cluster.maintain(['web1']);
    expect(cluster.overrides).toEqual([{ ...weight, since: expect.any(Number) }]);
  });

  it.each([
    ['ends during the work', 20_000, false],
    ['outlasts the work', 600_000, true],
  ])('keeps a realserver drained if its timed drain %s', async (_title, forMs, isRestored) => {
    const cluster = new FakeMaintenanceCluster();
    const timed = { ...earlier, service: null, weight: 0, until: START + forMs };
    cluster.overrides.push(timed);
    let outAfterWork: string[] = [];
    cluster.onWork = () => {
      cluster.nowMs += 60_000;
      outAfterWork = cluster.out();
    };
    await cluster.maintain(['web1']);
    expect(outAfterWork).toEqual(['web1']);
    expect(cluster.overrides).toEqual(isRestored ? [{ ...timed, since: expect.any(Number) }] : []);
  });

  it('resumes a killed run, starting with drained hosts and skipping finished ones', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.drainedBy('ann@ops', 'web2', 'lvsctl maintain: reboot');
    cluster.finished.set('web1', Date.now());
    const end = await cluster.maintain(['web1', 'web2']);
    expect(end.hosts.map(({ host, outcome }) => `${host} ${outcome}`)).toEqual(['web1 done', 'web2 done']);
    expect([cluster.log, cluster.out()]).toEqual([['work on web2 while web2 is out', 'forget web1 and web2'], []]);
  });
});

describe('maintenance of directors', () => {
  it('does the BACKUP first and fails over before working on the MASTER', async () => {
    const cluster = new FakeMaintenanceCluster();
    const masters: string[] = [];
    cluster.onWork = (host) => masters.push(`${host} while ${cluster.master} is MASTER`);
    const end = await cluster.maintain(['lb1', 'lb2', 'web1']);
    expect(end.stop).toBeNull();
    expect(masters).toEqual(['web1 while lb1 is MASTER', 'lb2 while lb1 is MASTER', 'lb1 while lb2 is MASTER']);
  });

  it.each([
    [120_000, 2],
    [null, 15],
  ])('does no work while the successor copies the table, with a timeout of %s ms', async (timeoutMs, minutes) => {
    const cluster = new FakeMaintenanceCluster();
    cluster.successorResyncs = [{ director: 'lb1', state: 'running', problem: null, copied: 5, size: 10 }];
    const { stop } = await cluster.maintain(['lb1'], { timeoutMs });
    expect(stop?.message).toContain('lb2 is still copying the connection table of lb1');
    expect(cluster.log.filter((line) => line.startsWith('work'))).toEqual([]);
    expect(Math.floor(cluster.nowMs / 60_000)).toBe(minutes);
  });

  it('requires every director to respond', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.unresponsive.add('lb2');
    const { stop } = await cluster.maintain(['web1']);
    expect(stop?.message).toBe(
      new HostError('lb2', 'maintenance requires all directors, but this one is not responding: no answer').message,
    );
  });
});

describe('the verification', () => {
  it('keeps a realserver drained if it passes its checks but its path does not work', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = () => cluster.faults.set('web1', 'nothing listens on the VIP');
    const end = await cluster.maintain(['web1', 'web2']);
    expect(end).toMatchObject({
      hosts: [{ outcome: 'unhealthy', failure: { message: expect.stringContaining('nothing listens on the VIP') } }],
      notBegun: ['web2'],
    });
    expect(cluster.out()).toEqual(['web1']);
  });

  it('stops after a director that cannot serve, and does not hand over to it', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = () => cluster.faults.set('lb2', 'lb2 drops the requests');
    expect(await cluster.maintain(['lb1', 'lb2'])).toMatchObject({
      hosts: [{ outcome: 'unhealthy' }],
      notBegun: ['lb1'],
    });
    expect((await cluster.maintain(['lb1'])).stop?.message).toBe(
      'lb2 cannot take over from lb1: lb2 drops the requests',
    );
    expect(cluster.master).toBe('lb1');
  });

  it('does not blame a director for a fault of a realserver that the other director sees too', () => {
    const shared = { code: 'path.probe_failed', severity: 'failure' as const, instance: null, service: 'http' };
    const fault = (director: string, realserver: string) => ({
      ...shared,
      director,
      realserver,
      message: '',
      hints: [],
    });
    const findings = [fault('lb1', 'web1'), fault('lb2', 'web1'), fault('lb2', 'web2')];
    expect([findOwnFailures(findings, 'lb1'), findOwnFailures(findings, 'lb2')]).toEqual([[], [findings[2]]]);
  });
});

describe('the trackers of a director that returns', () => {
  it('must be up before the next director starts', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = (host) => cluster.withoutProxy.add(host);
    const { hosts, notBegun } = await cluster.maintain(['lb1', 'lb2']);
    expect([hosts[0].failure.message, notBegun]).toEqual([expect.stringContaining('script proxy is down'), ['lb1']]);
  });

  it('may need some time', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = (host) => cluster.withoutProxy.add(host);
    cluster.onPause = () => cluster.nowMs > 60_000 && cluster.withoutProxy.clear();
    const { hosts } = await cluster.maintain(['lb2']);
    expect([hosts[0].outcome, cluster.nowMs > 60_000]).toEqual(['done', true]);
  });

  it('only cause a warning if they follow the role', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.withoutProxy.add('lb2');
    cluster.onWork = (host) => host === 'lb1' && cluster.withoutProxy.delete('lb2') && cluster.withoutProxy.add('lb1');
    const { hosts } = await cluster.maintain(['lb1', 'lb2']);
    expect(hosts.map(({ outcome }) => outcome)).toEqual(['done', 'done']);
    expect(cluster.log.filter((line) => /^warning: lb.: script proxy is down/.test(line))).toHaveLength(2);
  });
});
