/** Tests how lvsctl reads the state and the events of an agent from a later release. */
import { expect, it } from 'vitest';
import { agentFact, getAgentCore } from '../../../../src/controller/host/facts/agent-status.ts';
import { agentEvent } from '../../../../src/model/status/event.ts';
import { agentState, instanceState } from './agent-state-fixture.ts';

const read = (state: object) => agentFact.parse(`answer\nHTTP/1.1 200 OK\r\n\r\n${JSON.stringify(state)}`);

it('keeps a state that has an unknown value in an enumeration', () => {
  const tracker = { kind: 'bgp', name: 'uplink', weight: 0, state: 'flapping', isDown: false, error: null };
  const state = agentState({ vrrp: { ...agentState().vrrp, instances: [instanceState({ trackers: [tracker] })] } });
  expect(read(state).state).toEqual(state);
});

it('reads the version and the roles from a state with an unknown schema', () => {
  const facts = read({ ...agentState({ version: '9.0.0' }), schema: 2, ipvs: 'moved' });
  expect(facts.state).toBeNull();
  expect(getAgentCore(facts)).toEqual({
    version: '9.0.0',
    config: { generation: 3 },
    vrrp: { instances: [{ name: 'public', state: 'MASTER', vips: ['10.77.1.100'] }] },
  });
});

it('tells an unreadable response from an agent that is not running', () => {
  expect(read({}).unreadable).toEqual({ core: null });
  expect(agentFact.parse('').unreadable).toBeUndefined();
});

it('keeps an event of an unknown kind, and shows an unknown level as a warning', () => {
  const event = { seq: 1, at: 2, director: 'lb1', level: 'critical', kind: 'bgp', message: 'down', fields: {} };
  expect(agentEvent.parse(event)).toEqual({ ...event, level: 'warning' });
});
