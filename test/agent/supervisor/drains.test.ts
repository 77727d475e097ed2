import { beforeEach, describe, expect, it } from 'vitest';
import type { DirectorAgent } from '../../../src/controller/reach/director-agent.ts';
import { HostError } from '../../../src/controller/reach/host-failure.ts';
import { type DrainOptions, drain } from '../../../src/controller/steps/drain/drain.ts';
import {
  buildDrainBodies,
  type DrainTarget,
  findDrainObjections,
  resolveDrainTargets,
} from '../../../src/controller/steps/drain/drain-plan.ts';
import { undrain } from '../../../src/controller/steps/drain/undrain.ts';
import { runThrough, runUntil } from '../../virtual-clock.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { startTwoAgents, type VirtualAgent } from '../virtual-agent.ts';

let lb1: VirtualAgent;
let lb2: VirtualAgent;
let topology: string;

const time = { now: () => performance.now(), pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)) };
const HTTP = 'tcp 10.77.1.100:80';
const WEB1 = '127.0.0.21:80';
const SERVING = '127.0.0.21:80=1 127.0.0.22:80=2';
const DRAINED = '127.0.0.21:80=0 127.0.0.22:80=2';

beforeEach(async () => {
  ({ lb1, lb2, topology } = await startTwoAgents());
  for (const [self, agent] of Object.entries({ lb1, lb2 })) {
    expect(await agent.request('PUT', '/v1/config', storedConfig(topology, { self }))).toMatchObject({ status: 200 });
  }
  for (const agent of [lb1, lb2]) await runUntil(() => agent.weights()).toBe(SERVING);
});

function toDirectorAgent(name: string, agent: VirtualAgent): DirectorAgent {
  const throwHostError = (error: Error): never => {
    throw new HostError(name, error.message);
  };
  return {
    name,
    state: () => agent.state().catch(throwHostError),
    async post(path, body) {
      const { status, json } = await agent.request('POST', path, body).catch(throwHostError);
      if (status >= 300) throw new HostError(name, json.error);
    },
    // The fake kernel has counters, but no entries.
    entries: async () => ({ items: [], isWhole: true }),
  };
}

const bothDirectors = () =>
  new Map([['lb1', toDirectorAgent('lb1', lb1)] as const, ['lb2', toDirectorAgent('lb2', lb2)] as const]);
const resolveTargets = (...names: string[]): DrainTarget[] =>
  resolveDrainTargets(storedConfig(topology).config, { names, services: null });

async function run(directors: ReadonlyMap<string, DirectorAgent>, more: Partial<DrainOptions> = {}) {
  const states = await Promise.all([...directors.values()].map((agent) => agent.state()));
  const targets = resolveTargets('web1');
  return drain({
    targets,
    directors,
    owner: 'ann@ops',
    config: storedConfig(topology).config,
    waitMs: 60_000,
    requests: buildDrainBodies(states, targets, { reason: 'disk', forMs: null }),
    onTimeout: null,
    openRealserver: () => Promise.reject(new Error('no SSH server')),
    note: () => {},
    doing: () => {},
    stopping: () => false,
    time,
    ...more,
  });
}

describe('a drain', () => {
  it('survives an agent restart, keeps reporting progress, and finishes when no connections remain', async () => {
    lb1.ipvs.setCounters(HTTP, WEB1, { active: 2 });
    const progress: string[] = [];
    const draining = run(bothDirectors(), { doing: (_realserver, what) => progress.push(what) });
    await runUntil(() => lb1.weights()).toBe(DRAINED);
    await runUntil(() => lb2.weights()).toBe(DRAINED);
    await runUntil(() => progress.at(-1)).toMatch(/: 2 connections left in the directors' entries$/);
    await lb1.restart();
    expect(await lb1.weights()).toBe(DRAINED);
    lb1.ipvs.setCounters(HTTP, WEB1, { active: 0, inactive: 3 });
    await runUntil(() => progress.at(-1)).toMatch(/: 3 connections left in the directors' entries$/);
    lb1.ipvs.setCounters(HTTP, WEB1, { inactive: 0 });
    expect(await runThrough(draining)).toMatchObject({ realservers: [{ outcome: 'empty' }], failures: [] });
  });

  it('reaches a director that was down, and so does the undrain', async () => {
    await lb2.stop();
    const onlyLb1 = new Map([...bothDirectors()].slice(0, 1));
    expect(await runThrough(run(onlyLb1))).toMatchObject({ realservers: [{ outcome: 'empty' }], failures: [] });
    expect(await lb2.weights()).toBe(SERVING);
    await lb2.start();
    await runUntil(() => lb2.weights()).toBe(DRAINED);
    expect((await lb2.state()).overrides).toMatchObject([{ realserver: 'web1', owner: 'ann@ops', reason: 'disk' }]);
    await lb2.restart();
    expect(await lb2.weights()).toBe(DRAINED);
    await lb2.stop();
    const result = await runThrough(
      undrain({ targets: resolveTargets('web1'), services: null, directors: onlyLb1, time }),
    );
    expect(result).toEqual({ realservers: [{ realserver: 'web1', weights: { http: 1 } }], failures: [], warnings: [] });
    await lb2.start();
    await runUntil(() => lb2.weights()).toBe(SERVING);
  });

  it('can be removed even if only a stopped director has it', async () => {
    await lb1.stop();
    await lb2.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'ann@ops' });
    await runUntil(() => lb2.weights()).toBe(DRAINED);
    await lb2.stop();
    await lb1.start();
    const onlyLb1 = new Map([...bothDirectors()].slice(0, 1));
    const result = await runThrough(
      undrain({ targets: [], also: resolveTargets('web1'), services: null, directors: onlyLb1, time }),
    );
    expect(result.failures).toEqual([]);
    await lb2.start();
    await runUntil(() => lb2.weights()).toBe(SERVING);
    expect([(await lb1.state()).overrides, await lb1.weights()]).toEqual([[], SERVING]);
  });

  it("of the last realserver raises an objection based on the agents' state", async () => {
    await runThrough(run(bothDirectors(), { waitMs: null }));
    const states = [await lb1.state(), await lb2.state()];
    expect(findDrainObjections(storedConfig(topology).config, states, resolveTargets('web2'))).toEqual([
      'service http would lose its quorum: the total weight would drop from 2 to 0, but the quorum is 1',
    ]);
    expect(buildDrainBodies(states, resolveTargets('web1'), { reason: null, forMs: null })).toEqual([]);
  });
});
