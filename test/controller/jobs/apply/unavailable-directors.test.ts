/** Tests applies in which a director is unavailable. */
import { describe, expect, it } from 'vitest';
import {
  findAbsentDirectors,
  isApplyBlocked,
  needsPartialFlag,
} from '../../../../src/controller/jobs/apply/unavailable-directors.ts';
import type { HostPlan } from '../../../../src/controller/judge/plan/plan.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';

type Kind = NonNullable<HostPlan['failure']>['kind'];
const plan = (host: string, kind: Kind | null = null, problems: string[] = []): HostPlan => ({
  host,
  role: host.startsWith('lb') ? 'director' : 'realserver',
  changes: [],
  steps: [],
  files: [],
  reasons: {},
  problems,
  warnings: [],
  unmanaged: false,
  failure: kind === null ? null : { host, kind, message: `${host}: x`, hints: [] },
});

const keepalived = (host: string): HostPlan => ({ ...plan(host, null, ['keepalived runs here']), unmanaged: true });

describe('an apply', () => {
  it.each<[string, HostPlan[], without: boolean, withPartial: boolean]>([
    ['proceeds if only a realserver is unreachable', [plan('lb1'), plan('web1', 'unreachable')], false, false],
    ['needs --partial if a director is unreachable', [plan('lb1'), plan('lb2', 'unreachable')], true, false],
    ['is blocked if a director refuses the login', [plan('lb1'), plan('lb2', 'refused')], true, true],
    ['is blocked if a director is reachable but cannot be read', [plan('lb1'), plan('lb2', 'failed')], true, true],
    ['is blocked if no director is reachable', [plan('lb1', 'unreachable'), plan('web1')], true, true],
    [
      'is blocked if a host has a problem',
      [plan('lb1'), plan('lb2', 'unreachable'), plan('web1', null, ['x'])],
      true,
      true,
    ],
    ['needs --partial if a director runs keepalived', [plan('lb1'), keepalived('lb2')], true, false],
    ['is blocked if all directors run keepalived', [keepalived('lb1'), keepalived('lb2')], true, true],
    ['proceeds with only realservers', [plan('web1')], false, false],
  ])('%s', (_title, plans, without, withPartial) => {
    expect([isApplyBlocked(plans, false), isApplyBlocked(plans, true)]).toEqual([without, withPartial]);
    expect(needsPartialFlag(plans)).toBe(without && !withPartial);
  });

  it('counts only unreachable directors as absent', () => {
    const plans = [plan('lb1', 'unreachable'), plan('lb2', 'refused'), plan('web1', 'unreachable')];
    expect(findAbsentDirectors(plans).map(({ host }) => host)).toEqual(['lb1']);
  });
});

describe('a partial apply', () => {
  it("updates the other directors with a generation that is newer than the absent one's", async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    cluster.host('lb2').state!.config.generation = 9;
    expect((await cluster.apply(loadExampleTopology('fwmark'), { absent: ['lb2'] })).ended).toBe('done');
    expect(cluster.host('lb1').state?.config.generation).toBeGreaterThan(1_795_000_000);
    expect(cluster.host('lb2').state?.config.generation).toBe(9);
  });

  it('keeps old VIPs on realservers until an apply reaches all directors', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    await cluster.apply(loadExampleTopology('nat'), { absent: ['lb2'] });
    expect(cluster.host('web1').addresses).toContain('10.77.1.100/32 dev lo');
    expect((await cluster.apply(loadExampleTopology('nat'))).ended).toBe('done');
    expect(cluster.host('web1').addresses).not.toContain('10.77.1.100/32 dev lo');
    expect(await cluster.pendingChanges(loadExampleTopology('nat'))).toEqual([]);
    const [one, other] = ['lb1', 'lb2'].map((name) => cluster.host(name).state?.config);
    expect(one).toEqual(other);
  });

  it('gives the later apply the newer generation if each director is absent once', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    await cluster.apply(loadExampleTopology('fwmark'), { absent: ['lb1'] });
    await cluster.apply(loadExampleTopology('tun'), { absent: ['lb2'] });
    const [one, other] = ['lb1', 'lb2'].map((name) => cluster.host(name).state?.config.generation ?? 0);
    expect(one).toBeGreaterThan(other!);
  });
});
