import { expect, it } from 'vitest';
import { findInUseReasons } from '../../../../src/controller/steps/take-out/hosts-in-use.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';
import { buildDrainState } from '../drain/drain-state.ts';

const CONFIG = loadExampleTopology('dr');
const drained = { realserver: 'web2', service: null, weight: 0, since: 0, until: null, owner: 'ops', reason: null };

function reasons(states: Parameters<typeof findInUseReasons>[1], ...hosts: string[]): string[] {
  return findInUseReasons(CONFIG, states, hosts).map(({ why }) => why);
}

it('a realserver may be removed once it is drained and has no connections on any director', () => {
  const serving = buildDrainState('lb1', { http: { web1: {}, web2: {} } });
  const full = buildDrainState(
    'lb2',
    { http: { web2: { weight: 0, active: 2, inactive: 1 } } },
    { overrides: [drained] },
  );
  const empty = buildDrainState('lb1', { http: { web1: {}, web2: { weight: 0 } } }, { overrides: [drained] });
  expect(reasons([serving, full], 'web2')).toEqual([
    'web2 is not drained on lb1',
    'web2 still has connections: 2 active, 1 inactive on lb2',
  ]);
  expect(reasons([empty], 'web2')).toEqual([]);
  expect(findInUseReasons(CONFIG, [serving, full], ['web2'], new Set(['web2']))).toMatchObject([
    { why: 'web2 is not drained on lb1' },
  ]);
});

it('a director may not be removed while it is a lame duck', () => {
  const instances = [instanceState({ state: 'BACKUP', lameDuckUntil: 1 })];
  expect(reasons([agentState({ vrrp: { ...agentState().vrrp, instances } })], 'lb1')).toEqual([
    'lb1 still serves connections of public',
  ]);
});

it('a director may be removed if it is not MASTER and another director remains', () => {
  const { vrrp } = agentState();
  const states = (state: 'MASTER' | 'BACKUP') => [
    agentState({ vrrp: { ...vrrp, instances: [instanceState({ state })] } }),
  ];
  expect(reasons(states('MASTER'), 'lb1')).toEqual(['lb1 is MASTER of public']);
  expect(reasons(states('BACKUP'), 'lb1')).toEqual([]);
  expect(reasons(states('BACKUP'), 'lb1', 'lb2')).toEqual(['no director would remain']);
});
