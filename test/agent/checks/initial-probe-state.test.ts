import { describe, expect, it } from 'vitest';
import type { HealthStatus } from '../../../src/agent/checks/health/check-state.ts';
import { buildProbePlan } from '../../../src/agent/checks/health/probe-plan.ts';
import { buildInitialStates, type PreviousHealthLookup } from '../../../src/agent/checks/initial-probe-state.ts';
import type { InitialProbeState } from '../../../src/agent/checks/prober.ts';
import { buildDesiredTable } from '../../../src/agent/ipvs/table/desired-table.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

/** Three realservers of weights 1, 2 and 3, and what becomes of each whose weight the kernel has: null: it is not in the table. */
async function getInitialStates(
  weights: readonly (number | null)[],
  { former: getPrevious = null, service = '' }: { former?: PreviousHealthLookup | null; service?: string } = {},
): Promise<InitialProbeState[]> {
  const { config } = storedConfig(webTopology({ ports: [80, 80, 80], service }));
  const ipvs = new FakeIpvs();
  const [one] = buildDesiredTable(config, { getHealth: () => ({ verdict: 'up', forMs: 0 }), overrides: [], wallMs: 0 });
  await ipvs.apply([{ op: 'new-service', service: one!.service }]);
  for (const [index, weight] of weights.entries()) {
    const destination = { ...one!.destinations[index]!, weight: weight ?? 0 };
    if (weight !== null) await ipvs.apply([{ op: 'new-destination', id: one!.service.id, destination }]);
  }
  const plan = buildProbePlan(config, 'lb1');
  const initial = buildInitialStates(config, plan, await ipvs.read(), getPrevious);
  return plan.destinations.map(({ probes }) => initial(plan.probes.get(probes[0]!)!));
}

const verdicts = (all: readonly InitialProbeState[]): HealthStatus[] => all.map(({ verdict }) => verdict);

describe('what checks begin with', () => {
  it('is what the kernel has when the agent starts; whoever is missing there had failed', async () => {
    expect(verdicts(await getInitialStates([1, 0, null]))).toEqual(['up', 'down', 'down']);
  });

  it('does not bring back whom on_fail has removed after a time', async () => {
    const [, , missing] = await getInitialStates([1, 2, null], {
      service: '    on_fail: { action: remove, after: 5m }\n',
    });
    expect(missing).toMatchObject({ verdict: 'down', forMs: 300_000 });
  });

  it('is what was known before, after a change: a dead one stays dead, for as long as it has been', async () => {
    const previous: Readonly<Record<string, ReturnType<PreviousHealthLookup>>> = {
      web1: { verdict: 'up', forMs: 7 },
      web2: { verdict: 'down', forMs: 9_000 },
    };
    const all = await getInitialStates([0, null, null], { former: (_service, realserver) => previous[realserver] });
    expect(all.map(({ verdict, forMs }) => [verdict, forMs])).toEqual([['up', 7], ['down', 9_000], ['unknown', 0]]); // biome-ignore format: a table
  });

  it('is what the kernel has where no verdict was in yet', async () => {
    const all = await getInitialStates([1, 0, null], { former: () => ({ verdict: 'unknown', forMs: 0 }) });
    expect(verdicts(all)).toEqual(['up', 'down', 'unknown']);
  });
});
