/** Tests the failover of many instances against in-memory agents. */
import { expect, it } from 'vitest';
import { buildFailoverDocument } from '../../../../src/controller/commands/failover/render.ts';
import { handOver } from '../../../../src/controller/steps/failover/failover.ts';
import { planFailover } from '../../../../src/controller/steps/failover/failover-plan.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';

/** v1 and v2 are a sync group, and lb1 is MASTER of all instances. */
function createCluster(count: number, stuck = '') {
  const names = Array.from({ length: count }, (_, index) => `v${index + 1}`);
  const { config } = storedConfig(`cluster: test
directors: { lb1: { dip: { eth1: 10.77.1.11 } }, lb2: { dip: { eth1: 10.77.1.12 } } }
sync_groups: { pair: [v1, v2] }
vrrp:
${names.map((name, index) => `  ${name}: { vrid: ${index + 1}, vips: [10.78.0.${index + 1}], prefer: [lb1, lb2] }`).join('\n')}`);
  const yielded: string[] = [];
  const hasMoved = (name: string) => name !== stuck && yielded.includes(name === 'v2' ? 'v1' : name);
  const getState = (director: string) => {
    const instances = names.map((name) =>
      instanceState({ name, state: hasMoved(name) === (director === 'lb2') ? 'MASTER' : 'BACKUP' }),
    );
    return agentState({ director, vrrp: { ...agentState().vrrp, instances } });
  };
  const post = async (_path: string, ...bodies) => void yielded.push(...bodies.map(({ instance }) => instance));
  const directors = new Map(['lb1', 'lb2'].map((name) => [name, { name, post, state: async () => getState(name) }]));
  const views = ['lb1', 'lb2'].map((director) => ({ director, state: getState(director), silence: null }));
  const plan = planFailover(config, views, { instance: null, to: 'lb2', back: false, force: true });
  let nowMs = 0;
  const pause = async (ms: number) => {
    nowMs += ms;
  };
  const options = { directors, oldAddresses: [], waitMs: 0, doing: () => undefined, stopping: () => false };
  const run = () => handOver({ ...options, move: plan.moves[0], time: { now: () => nowMs, pause } } as never);
  return { plan, yielded, run };
}

it.each([
  [9, [2, 1, 1, 1, 1, 1, 1, 1]],
  [10, [10]],
  [150, [65, 64, 21]],
])('moves %i instances in batches of %j', (count, sizes) => {
  expect(createCluster(count).plan.moves.map(({ instances }) => instances.length)).toEqual(sizes);
});

it('asks once for each instance or sync group', async () => {
  const { run, yielded } = createCluster(10);
  expect(await run()).toMatchObject({ outcome: 'done' });
  expect(yielded.join()).toBe('v1,v3,v4,v5,v6,v7,v8,v9,v10');
});

it('fails if one instance of a batch stays, and says how many have moved', async () => {
  expect(await createCluster(10, 'v7').run()).toEqual({
    outcome: 'failed',
    message: expect.stringMatching(
      /^lb1 is still MASTER of v7: .*; 8 of the 9 instances or sync groups in this batch moved$/,
    ),
  });
});

it('lists each instance or sync group in the JSON output, and counts the connections once', () => {
  const { plan } = createCluster(10);
  const result = { outcome: 'done', seconds: 1, left: 3, lost: 2 } as const;
  const { moves } = buildFailoverDocument('test', plan, [{ move: plan.moves[0], result }], null);
  expect(moves).toHaveLength(9);
  expect(moves.slice(0, 2)).toEqual([
    { instances: ['v1', 'v2'], from: 'lb1', to: 'lb2', ...result },
    { instances: ['v3'], from: 'lb1', to: 'lb2', ...result, left: 0, lost: 0 },
  ]);
});
