import { describe, expect, it } from 'vitest';
import type { HealthStatus } from '../../../src/agent/checks/health/check-state.ts';
import { buildProbePlan } from '../../../src/agent/checks/health/probes-from-config.ts';
import { buildInitialStates, type PreviousHealthLookup } from '../../../src/agent/checks/initial-probe-state.ts';
import { KernelWeights } from '../../../src/agent/checks/kernel-weights.ts';
import type { InitialProbeState } from '../../../src/agent/checks/prober.ts';
import { buildDesiredTable } from '../../../src/model/table/desired-table.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

/**
 * Returns the initial states of three realservers (configured weights 1, 2 and 3), given their kernel weights. null
 * means not in the table.
 */
async function getInitialStates(
  weights: readonly (number | null)[],
  { getPrevious = null, service = '' }: { getPrevious?: PreviousHealthLookup | null; service?: string } = {},
): Promise<InitialProbeState[]> {
  const { config } = storedConfig(webTopology({ ports: [80, 80, 80], service }));
  const ipvs = new FakeIpvs();
  const [desired] = buildDesiredTable(config, {
    getHealth: () => ({ verdict: 'up', forMs: 0 }),
    overrides: [],
    wallMs: 0,
  });
  await ipvs.apply([{ op: 'new-service', service: desired!.service }]);
  for (const [index, weight] of weights.entries()) {
    const destination = { ...desired!.destinations[index]!, weight: weight ?? 0 };
    if (weight !== null) await ipvs.apply([{ op: 'new-destination', id: desired!.service.id, destination }]);
  }
  const plan = buildProbePlan(config, 'lb1');
  const initial = buildInitialStates(config, plan, new KernelWeights(await ipvs.read()), getPrevious);
  return plan.destinations.map(({ probes }) => initial(plan.probes.get(probes[0]!)!));
}

const verdicts = (all: readonly InitialProbeState[]): HealthStatus[] => all.map(({ verdict }) => verdict);

describe('initial probe state', () => {
  it('comes from the kernel at start-up, where a missing realserver counts as down', async () => {
    expect(verdicts(await getInitialStates([1, 0, null]))).toEqual(['up', 'down', 'down']);
  });

  it('does not restore a realserver that on_fail has removed after a delay', async () => {
    const [, , missing] = await getInitialStates([1, 2, null], {
      service: '    on_fail: { action: remove, after: 5m }\n',
    });
    expect(missing).toMatchObject({ verdict: 'down', forMs: 300_000 });
  });

  it('keeps the previous status and its duration after a configuration change', async () => {
    const previous: Readonly<Record<string, ReturnType<PreviousHealthLookup>>> = {
      web1: { verdict: 'up', forMs: 7 },
      web2: { verdict: 'down', forMs: 9_000 },
    };
    const all = await getInitialStates([0, null, null], {
      getPrevious: (_service, realserver) => previous[realserver],
    });
    expect(all.map(({ verdict, forMs }) => [verdict, forMs])).toEqual([['up', 7], ['down', 9_000], ['unknown', 0]]); // biome-ignore format: a table
  });

  it('comes from the kernel if there was no previous result', async () => {
    const all = await getInitialStates([1, 0, null], { getPrevious: () => ({ verdict: 'unknown', forMs: 0 }) });
    expect(verdicts(all)).toEqual(['up', 'down', 'unknown']);
  });
});
