import { beforeEach, describe, expect, it } from 'vitest';
import { type CheckState, createCheckState } from '../../../src/agent/checks/health/check-state.ts';
import { buildProbePlan } from '../../../src/agent/checks/health/probes-from-config.ts';
import { RealserverStateCache } from '../../../src/agent/checks/realserver-state-cache.ts';
import type { Override } from '../../../src/model/table/weight-override.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const { config } = storedConfig(
  webTopology({ ports: [80, 81] }).replace(
    'checks: [{ http: /, port: 80 }]',
    'checks: [{ http: /, port: 80 }, { file: /run/serve }]',
  ),
);
const [service] = config.services;
const plan = buildProbePlan(config, 'lb1');
const clock = new FakeClock();
let overrides: readonly Override[];
let states: Map<string, CheckState>;
let members: RealserverStateCache;

beforeEach(() => {
  overrides = [];
  const up = createCheckState('up', service!.realservers[0]!.checks[0]!.timing, 0, 0);
  states = new Map([...plan.probes.keys()].map((key) => [key, { ...up, latencyMs: 1 }]));
  members = new RealserverStateCache({
    clock,
    overrides: () => overrides,
    prober: {
      plan,
      getState: (key) => states.get(key),
      getCombinedHealth: (probes) => {
        const all = probes.flatMap((key) => states.get(key) ?? []);
        return all.find(({ verdict }) => verdict === 'down') ?? all[0]!;
      },
    },
  });
});

function takeSnapshot() {
  members.refreshOverrides();
  return members.getSnapshot(service!);
}

/** Updates the state of web1's check of the given kind. */
function change(kind: 'http' | 'file', to: Partial<CheckState>): void {
  const keys = members.getProbeKeys(service!.name, 'web1');
  const key = keys.find((candidate) => plan.probes.get(candidate)?.check.kind === kind)!;
  states.set(key, { ...states.get(key)!, ...to });
}

const drain = (until: number | null): Override => {
  return { realserver: 'web1', service: null, weight: 0, owner: 'x', reason: null, since: 0, until };
};

describe('member snapshot', () => {
  it('keeps its identity while nothing relevant changes', () => {
    const before = takeSnapshot();
    change('http', { nextMs: 99, latencyMs: 3, contraryResults: 1 });
    clock.advance(5_000);
    expect(takeSnapshot()).toBe(before);
  });

  it.each<[string, Partial<CheckState>, object]>([
    ['the health status', { verdict: 'down', sinceMs: 4, lastError: 'x' }, { verdict: 'down', sinceMs: 4, error: 'x' }],
    ['the status time', { sinceMs: 4 }, { sinceMs: 4 }],
    ['the weight', { weight: 9 }, { weight: 9 }],
  ])('reflects a change of %s', (_title, to, expected) => {
    takeSnapshot();
    change('http', to);
    expect(takeSnapshot().members[0]).toMatchObject(expected);
  });

  it('distinguishes a presumed failure from one that a check reported', () => {
    change('http', { verdict: 'down' });
    expect(takeSnapshot().members[0]).toMatchObject({ isPresumed: true });
    change('http', { verdict: 'down', lastError: 'is refused' });
    expect(takeSnapshot().members[0]).toMatchObject({ isPresumed: false, error: 'is refused', isDeliberate: false });
  });

  it('marks a failing file check as deliberate', () => {
    change('file', { verdict: 'down', lastError: 'is not there' });
    expect(takeSnapshot().members[0]).toMatchObject({ verdict: 'down', isDeliberate: true });
  });

  it('applies overrides until they expire', () => {
    const before = takeSnapshot();
    overrides = [drain(clock.wall() + 1_000)];
    expect(takeSnapshot().members.map(({ weight }) => weight)).toEqual([0, 2]);
    clock.advance(1_000);
    expect(takeSnapshot().members).toEqual(before.members);
    overrides = [drain(null)];
    expect(takeSnapshot().members[0]?.weight).toBe(0);
  });
});
