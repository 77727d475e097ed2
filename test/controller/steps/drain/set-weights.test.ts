/** Tests which requests reach an agent that would ignore the end of a weight. */
import { expect, it } from 'vitest';
import type { DirectorAgent } from '../../../../src/controller/reach/director-agent.ts';
import { releaseDrains } from '../../../../src/controller/steps/drain/undrain.ts';
import { buildDrainState } from './drain-state.ts';

async function restoreWeight(until: number | null, capabilities: Readonly<Record<string, string[]>>) {
  const requests: unknown[] = [];
  const agents = Object.entries(capabilities).map(([name, own]): [string, DirectorAgent] => [
    name,
    {
      name,
      state: async () => buildDrainState(name, {}, { capabilities: own }),
      post: async (path, body) => void requests.push([name, path, Reflect.get(body, 'until')]),
      established: () => Promise.reject(new Error('not used')),
    },
  ]);
  const target = { realserver: 'web1', services: ['http'], isWhole: false };
  const restored = [{ service: 'http', weight: 5, owner: 'ann', reason: null, until }];
  await releaseDrains([{ target, restored, removed: [], remaining: null, isRefused: false }], new Map(agents));
  return requests;
}

it('sends a timed weight only to the agents that understand its end', async () => {
  expect(await restoreWeight(9_000, { old: [], recent: ['timed_weight'] })).toEqual([['recent', '/v1/weight', 9_000]]);
  expect(await restoreWeight(null, { old: [], recent: ['timed_weight'] })).toHaveLength(2);
});

it('ends the drain of a maintenance run even if no agent can take the timed weight back', async () => {
  expect(await restoreWeight(9_000, { old: [] })).toEqual([['old', '/v1/undrain', undefined]]);
});
