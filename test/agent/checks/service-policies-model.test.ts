/**
 * Property test of drains, health statuses and service policies against a fake kernel. The invariants must hold for any
 * order of events, with agent restarts at any point.
 */

import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import type { CheckState, HealthStatus } from '../../../src/agent/checks/health/check-state.ts';
import { buildProbePlan } from '../../../src/agent/checks/health/probes-from-config.ts';
import { buildInitialStates } from '../../../src/agent/checks/initial-probe-state.ts';
import { KernelWeights } from '../../../src/agent/checks/kernel-weights.ts';
import { ServicePolicies } from '../../../src/agent/checks/service-health-evaluator.ts';
import { DesiredTableCache } from '../../../src/agent/table/desired-table-cache.ts';
import { removeWeightScales, type TableOwnership } from '../../../src/agent/table/managed-services.ts';
import { planTableChanges } from '../../../src/agent/table/table-diff.ts';
import { SORRY_SERVER_NAME } from '../../../src/model/destination-label.ts';
import { buildDesiredTable } from '../../../src/model/table/desired-table.ts';
import { destinationKey, type IpvsChange } from '../../../src/model/table/ipvs.ts';
import type { TableInputs } from '../../../src/model/table/table-inputs.ts';
import type { Override } from '../../../src/model/table/weight-override.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const SERVICE = 'tcp 10.77.1.100:80';
const SLOW_START_MS = 20_000;
const SORRY_ADDRESS = '10.77.1.200';
const WEIGHTS: Readonly<Record<string, number>> = { web1: 1, web2: 2, web3: 3, web4: 4 };
const NAMES = Object.keys(WEIGHTS);

const SERVICES = [
  '    slow_start: 20s\n',
  '    slow_start: 20s\n    fail_open: { share: 100% }\n    quorum: { weight: 4, hysteresis: 1 }\n',
  `    slow_start: 20s\n    fail_open: { share: 60% }\n    sorry: { address: ${SORRY_ADDRESS}, mode: nat, checks: [{ tcp: 9 }] }\n`,
  `    slow_start: 20s\n    quorum: { weight: 4, hysteresis: 1 }\n    sorry: { address: ${SORRY_ADDRESS}, mode: nat, quiesce: true }\n`,
];

/** Models the agent without its probes. The test sets the probe results. */
class Model {
  readonly ipvs = new FakeIpvs();
  readonly clock = new FakeClock(1_000_000);
  overrides: Override[] = [];
  readonly #config;
  readonly #plan;
  readonly #states = new Map<string, CheckState>();
  readonly #desired = new DesiredTableCache();
  #policies!: ServicePolicies;
  #owned: TableOwnership = {};

  constructor(service: string) {
    this.#config = storedConfig(webTopology({ ports: [80, 80, 80, 80], service })).config;
    this.#plan = buildProbePlan(this.#config, 'lb1');
  }

  async start(): Promise<void> {
    const kernel = removeWeightScales(await this.ipvs.read(), this.#owned);
    const initial = buildInitialStates(this.#config, this.#plan, new KernelWeights(kernel), null);
    for (const [key, spec] of this.#plan.probes) this.#set(key, initial(spec).verdict, null);
    this.#policies = new ServicePolicies({
      clock: this.clock,
      prober: {
        plan: this.#plan,
        getCombinedHealth: (probes) => this.#states.get(probes[0] ?? '') ?? { verdict: 'up', sinceMs: 0, weight: null },
        getState: (key) => this.#states.get(key),
      },
      overrides: () => this.overrides,
      getNotifiedQuorum: () => 'unknown',
      onEvent: () => {},
      onEvaluated: () => {},
    });
    this.#policies.configure(this.#config, new KernelWeights(kernel));
  }

  verdict(realserver: string, verdict: 'up' | 'down'): void {
    const destination = this.#plan.destinations.find((candidate) => candidate.realserver === realserver);
    for (const key of destination?.probes ?? []) this.#set(key, verdict, verdict === 'down' ? 'it failed' : null);
  }

  #set(key: string, verdict: HealthStatus, lastError: string | null): void {
    const before = this.#states.get(key);
    const sinceMs = before?.verdict === verdict ? before.sinceMs : this.clock.now();
    this.#states.set(key, {
      verdict,
      sinceMs,
      contraryResults: 0,
      nextMs: 0,
      lastError,
      latencyMs: null,
      weight: null,
      falls: 0,
    });
  }

  /** @returns the changes applied to the kernel */
  async reconcile(): Promise<readonly IpvsChange[]> {
    this.#policies.evaluate();
    const inputs: TableInputs = {
      getHealth: (service, realserver) => {
        const state = this.#states.get(this.#policies.getProbeKeys(service, realserver)[0] ?? '');
        return { verdict: state?.verdict ?? 'up', forMs: this.clock.now() - (state?.sinceMs ?? 0) };
      },
      policy: (service) => this.#policies.getPolicy(service, this.clock.now()),
      overrides: this.overrides,
      wallMs: this.clock.wall(),
    };
    const getBasis = (service: string) => this.#policies.getHealth(service);
    const desired = this.#desired.getTable(this.#config.services, inputs, getBasis);
    expect(desired).toEqual(buildDesiredTable(this.#config, inputs));
    const { changes, owned } = planTableChanges(desired, await this.ipvs.read(), this.#owned, this.clock.wall());
    this.#owned = owned;
    expect((await this.ipvs.apply(changes)).filter((error) => error !== undefined)).toEqual([]);
    return changes;
  }

  get state() {
    return this.#policies.states((ms) => ms)[0]!;
  }

  /** Returns the kernel weights by address. Realservers that are not in the table are absent. */
  async weights(): Promise<ReadonlyMap<string, number>> {
    const [entry] = await this.ipvs.read();
    return new Map(entry?.destinations.map(({ destination }) => [destination.address, destination.weight]));
  }
}

const getAddress = (realserver: string): string => `127.0.0.${20 + Number(realserver.slice(3))}`;

type ModelEvent =
  | { readonly type: 'verdict'; readonly name: string; readonly verdict: 'up' | 'down' }
  | { readonly type: 'override'; readonly name: string; readonly weight: number }
  | { readonly type: 'back' | 'restart' | 'wait'; readonly name: string; readonly byMs: number };

const name = fc.constantFrom(...NAMES);
const modelEvent: fc.Arbitrary<ModelEvent> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ type: fc.constant('verdict' as const), name: fc.constantFrom(...NAMES, SORRY_SERVER_NAME), verdict: fc.constantFrom('up', 'down') }) }, // biome-ignore format: a table
  {
    weight: 2,
    arbitrary: fc.record({ type: fc.constant('override' as const), name, weight: fc.constantFrom(0, 0, 7) }),
  },
  { weight: 4, arbitrary: fc.record({ type: fc.constantFrom('back', 'restart', 'wait', 'wait'), name, byMs: fc.integer({ min: 0, max: 15_000 }) }) }, // biome-ignore format: a table
);

async function applyEvent(model: Model, event: ModelEvent): Promise<void> {
  const without = model.overrides.filter(({ realserver }) => realserver !== event.name);
  if (event.type === 'verdict') model.verdict(event.name, event.verdict);
  else if (event.type === 'override') {
    const override = { service: null, weight: event.weight, owner: 'x', reason: null, since: 0, until: null };
    model.overrides = [...without, { ...override, realserver: event.name }];
  } else if (event.type === 'back') model.overrides = without;
  else if (event.type === 'restart') await model.start();
  else model.clock.advance(event.byMs);
}

/** Returns a model in which all realservers have finished slow start and have one connection each. */
async function createStableModel(service: string): Promise<Model> {
  const model = new Model(service);
  await model.start();
  for (const name of [...NAMES, SORRY_SERVER_NAME]) model.verdict(name, 'up');
  await model.reconcile();
  model.clock.advance(SLOW_START_MS);
  await model.reconcile();
  for (const name of NAMES) model.ipvs.setCounters(SERVICE, `${getAddress(name)}:80`, { active: 1 });
  return model;
}

type Weights = ReadonlyMap<string, number>;
const weightIn = (weights: Weights, name: string): number => weights.get(getAddress(name)) ?? 0;

function expectDrainsApplied({ overrides }: Model, now: Weights): void {
  for (const { realserver, weight } of overrides) if (weight === 0) expect(weightIn(now, realserver)).toBe(0);
}

/** Overrides and fail-open are exempt from slow start. */
function expectSlowStart({ overrides, state }: Model, before: Weights, now: Weights): void {
  if (state.failOpen !== null) return;
  const begun = NAMES.filter((name) => weightIn(before, name) === 0);
  for (const name of begun.filter((candidate) => !overrides.some(({ realserver }) => realserver === candidate)))
    expect(weightIn(now, name)).toBeLessThanOrEqual(1);
}

/** A realserver with connections is never deleted or re-created. */
function expectConnectionsKept(changes: readonly IpvsChange[]): void {
  const isOfRealserver = (change: IpvsChange): boolean =>
    'destination' in change && !destinationKey(change.destination).startsWith(SORRY_ADDRESS);
  for (const change of changes.filter(isOfRealserver)) expect(change.op).toBe('set-destination');
}

function expectSorryExclusive({ state: { sorry } }: Model, now: Weights): void {
  expect(now.get(SORRY_ADDRESS) ?? 0).toBe(sorry === 'serves' ? 1 : 0);
  if (sorry === 'serves') for (const name of NAMES) expect(weightIn(now, name)).toBe(0);
}

describe.each(SERVICES)('with %j', (service) => {
  it('honours drains and slow start, keeps connections, never mixes the sorry server with realservers, and converges', async () => {
    await fc.assert(
      fc.property(fc.array(modelEvent, { maxLength: 60, size: 'max' }), async (events) => {
        const model = await createStableModel(service);
        for (const event of events) {
          const before = await model.weights();
          await applyEvent(model, event);
          const changes = await model.reconcile();
          expectConnectionsKept(changes);
          if (event.type === 'restart') expect(changes).toEqual([]);
          const now = await model.weights();
          expectDrainsApplied(model, now);
          expectSlowStart(model, before, now);
          expectSorryExclusive(model, now);
          // A destination without connections is removed in the second pass. Here that applies only to the sorry
          // server.
          expectConnectionsKept(await model.reconcile());
          expect(await model.reconcile()).toEqual([]);
        }
      }),
      { seed: inject('seed'), numRuns: inject('soak') ? 2_000 : 60 },
    );
  });
});
