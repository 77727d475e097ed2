import { expect, it } from 'vitest';
import { findFormerRealservers } from '../../../../src/controller/steps/drain/removed-realservers.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';

const drained = (realserver: string) => {
  return { realserver, service: null, weight: 0, owner: 'x', reason: null, since: 1, until: null };
};

it('finds a removed realserver that still has an override on some director', () => {
  const states = [agentState(), agentState({ overrides: [drained('old1')] })];
  const names = ['old1', 'never'];
  expect(findFormerRealservers(states, { names, services: null })).toEqual([
    { realserver: 'old1', services: [], isWhole: true },
  ]);
  expect(findFormerRealservers(states, { names, services: ['http'] })).toEqual([
    { realserver: 'old1', services: ['http'], isWhole: false },
  ]);
});
