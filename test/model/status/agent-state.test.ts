import { expect, it } from 'vitest';
import { agentState } from '../../../src/model/status/agent-state.ts';
import { agentState as buildAgentState, instanceState } from '../../controller/host/facts/agent-state-fixture.ts';

it('accepts the state of an older agent without trackers and transitions', () => {
  const { trackers: _trackers, transitions: _transitions, ...older } = instanceState();
  const state = buildAgentState();
  const parsed = agentState.parse({ ...state, vrrp: { ...state.vrrp, instances: [older] } });
  expect(parsed.vrrp.instances).toEqual([{ ...older, trackers: [], transitions: 0 }]);
});
