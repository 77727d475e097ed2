import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { type ClusterContext, chooseGeneration, planHosts } from '../../../../src/controller/judge/plan/plan.ts';
import type { HostSnapshot } from '../../../../src/controller/reach/read-hosts.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';
import { CONTEXT, convergedFacts, freshFacts, runningAgent } from '../../host/operations/host-facts-fixture.ts';

const [lb1, lb2, web1] = buildDesiredHosts(loadExampleTopology('dr'));
const SHARED: ClusterContext = {
  ...CONTEXT,
  pins: [],
  firewall: 'check',
  releases: {
    x64: { hash: 'bb', node: '22', vrrpParts: 'b0' },
    arm64: { problem: 'Node for arm64 is not installed here.' },
  },
};

function read(wanted: typeof lb1, facts: HostFacts): HostSnapshot {
  return { target: { wanted: wanted!, connection: {} as never }, connection: {} as never, facts };
}

const at = (generation: number, hash: string) =>
  read(lb1, freshFacts({ agent: runningAgent({ state: agentState({ config: { hash, generation, error: null } }) }) }));
const unreachable: Extract<HostSnapshot, { failure: unknown }> = {
  target: { wanted: lb2!, connection: {} as never },
  failure: { host: 'lb2', kind: 'unreachable', message: 'lb2: no route', hints: [] },
};

describe('planHosts', () => {
  it('has no changes for a host in the desired state, and gives the reasons', () => {
    const [plan] = planHosts([read(web1, convergedFacts(web1!))], SHARED);
    expect(plan).toMatchObject({ host: 'web1', role: 'realserver', changes: [], problems: [], failure: null });
    expect(plan?.reasons['VIPs']).toBe('all VIPs are present');
  });

  it('warns about a director in FAULT', () => {
    const state = (more: object) =>
      agentState({ vrrp: { ...agentState().vrrp, instances: [instanceState({ name: 'public', ...more })] } });
    const warnings = (more: object) =>
      planHosts([read(lb1, freshFacts({ agent: runningAgent({ state: state(more) }) }))], SHARED)[0]?.warnings;
    expect(warnings({ state: 'FAULT', cause: 'interface eth1 is down' })).toContain(
      'VRRP instance public is in FAULT state (interface eth1 is down), so this director cannot become its MASTER. Run lvsctl status for details.',
    );
    expect(warnings({ state: 'BACKUP' })).toEqual([]);
  });

  it('plans nothing for a host that could not be read', () => {
    expect(planHosts([unreachable], SHARED)[0]).toMatchObject({
      host: 'lb2',
      changes: [],
      failure: { kind: 'unreachable' },
    });
  });

  it('reports a problem only if an unread realserver would get new traffic', () => {
    const unreadRealserver: HostSnapshot = {
      target: { wanted: web1!, connection: {} as never },
      failure: { ...unreachable.failure, host: 'web1' },
    };
    const [, plan] = planHosts([read(lb1, freshFacts()), unreadRealserver], SHARED);
    expect(plan).toMatchObject({
      host: 'web1',
      failure: { kind: 'unreachable' },
      problems: [expect.stringMatching(/traffic for http,/)],
    });
    expect(planHosts([unreadRealserver], SHARED)[0]?.problems).toEqual([]);
  });

  it('reports a problem if there is no release for the architecture', () => {
    const facts = { ...convergedFacts(lb1!), system: { ...freshFacts().system, architecture: 'arm64' as const } };
    expect(planHosts([read(lb1, facts)], SHARED)[0]?.problems).toContain('Node for arm64 is not installed here.');
  });
});

describe('the configuration generation', () => {
  const NOW = 1_795_000_000;
  it.each<[string, readonly HostSnapshot[], number]>([
    ['1 on a new cluster', [read(lb1, freshFacts()), unreachable], 1],
    ['one more than the newest on any director', [at(4, 'old'), at(7, 'older')], 8],
    ['reused if the newest generation is this configuration', [at(9, 'f00d'), at(4, 'other')], 9],
    ['incremented if a different configuration is newer', [at(4, 'f00d'), at(9, 'other')], 10],
    ['unchanged if the configuration is unchanged', [at(5, 'f00d'), at(5, 'f00d')], 5],
  ])('is %s', (_title, snapshots, expected) => {
    expect(chooseGeneration(snapshots, 'f00d', snapshots.length - 1, NOW)).toBe(expected);
  });

  it("is the Unix time if a director's generation is unknown", () => {
    expect(chooseGeneration([at(4, 'old'), unreachable], 'f00d', 2, NOW)).toBe(NOW);
    expect(chooseGeneration([at(NOW + 5, 'old')], 'f00d', 2, NOW)).toBe(NOW + 6);
    const unresponsive = read(lb2, freshFacts({ agent: runningAgent({ state: null }) }));
    expect(chooseGeneration([at(4, 'old'), unresponsive], 'f00d', 2, NOW)).toBe(NOW);
    expect(chooseGeneration([at(4, 'f00d'), unreachable], 'f00d', 2, NOW)).toBe(4);
  });
});
