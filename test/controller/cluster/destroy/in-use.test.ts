import { expect, it } from 'vitest';
import { needsOf } from '../../../../src/controller/cluster/destroy/in-use.ts';
import { topology } from '../../host/desired/example-topologies.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';
import { drainState } from '../drain/drain-state.ts';

const CONFIG = topology('dr');
const drained = { realserver: 'web2', service: null, weight: 0, since: 0, until: null, owner: 'ops', reason: null };

function whys(states: Parameters<typeof needsOf>[1], ...hosts: string[]): string[] {
  return needsOf(CONFIG, states, hosts).map(({ why }) => why);
}

it('a realserver may leave when every director has drained it and has no connection of it left', () => {
  const serving = drainState('lb1', { http: { web1: {}, web2: {} } });
  const full = drainState('lb2', { http: { web2: { weight: 0, active: 2, inactive: 1 } } }, { overrides: [drained] });
  const empty = drainState('lb1', { http: { web1: {}, web2: { weight: 0 } } }, { overrides: [drained] });
  expect(whys([serving, full], 'web2')).toEqual([
    'web2 is not drained at lb1',
    'web2 is not empty: 2 active, 1 inactive at lb2',
  ]);
  expect(whys([empty], 'web2')).toEqual([]);
});

it('a director may not leave while it serves the connections of a role that it has handed over', () => {
  const instances = [instanceState({ state: 'BACKUP', lameDuckUntil: 1 })];
  expect(whys([agentState({ vrrp: { ...agentState().vrrp, instances } })], 'lb1')).toEqual([
    'lb1 still serves connections of public',
  ]);
});

it('a director may leave when it has no role and another one is left', () => {
  const { vrrp } = agentState();
  const states = (state: 'MASTER' | 'BACKUP') => [
    agentState({ vrrp: { ...vrrp, instances: [instanceState({ state })] } }),
  ];
  expect(whys(states('MASTER'), 'lb1')).toEqual(['lb1 is MASTER of public']);
  expect(whys(states('BACKUP'), 'lb1')).toEqual([]);
  expect(whys(states('BACKUP'), 'lb1', 'lb2')).toEqual(['no director would be left']);
});
