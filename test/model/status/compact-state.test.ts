import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { agentFact } from '../../../src/controller/host/facts/agent-status.ts';
import { compactState } from '../../../src/model/status/compact-state.ts';
import { destinationState, rates } from '../../../src/model/status/ipvs-state.ts';
import { parseAgentState } from '../../../src/model/status/parse-state.ts';
import { agentState } from '../../controller/host/facts/agent-state-fixture.ts';

const number = fc.constantFrom(0, 0, 1, 80, 2 ** 40);
const name = fc.constantFrom('a', 'b');
const numbers = (keys) => Object.fromEntries(keys.map((key) => [key, number]));
// The keys come from the schema, so that a new field that the compact form lacks fails this test.
const keys = Object.keys(destinationState.shape);
const destination = fc.record(
  {
    ...numbers(keys),
    name: fc.option(name),
    address: name,
    forward: fc.constantFrom('dr', 'nat'),
    rates: fc.record(numbers(Object.keys(rates.shape))).filter((own) => Object.values(own).some(Boolean)),
  },
  { requiredKeys: keys.filter((key) => key !== 'rates') },
);
const always = { service: name, realserver: name, check: name, since: number, latencyMs: fc.option(number) };
const check = fc.record(
  { ...always, port: number, weight: number, flapping: fc.record({ falls: number, rise: number }) },
  { requiredKeys: Object.keys(always) },
);
const SERVICE = { name: 's', protocol: 'tcp', address: 'v', port: 1, mark: null, scheduler: 'rr', persistenceMs: 0 };

function buildState(tables, checks) {
  const services = tables.map((destinations) => ({ ...SERVICE, flags: [], destinations }));
  return agentState({
    ipvs: { ...agentState().ipvs, services },
    checks: checks.map((own) => ({ ...own, verdict: 'up', lastError: null })),
  });
}

const send = (value) => JSON.parse(JSON.stringify(value));

it('gives the same state as the ordinary form', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(destination)), fc.array(check, { maxLength: 40 }), (tables, checks) => {
      const state = buildState(tables, checks);
      expect(parseAgentState(send(compactState(state))).data).toEqual(send(state));
    }),
  );
});

it.each([{ results: [] }, { endpoints: [] }, { checks: [['a', ['length']]] }, { checks: 7 }])(
  'rejects %j',
  async (damage) => {
    const one = { numRuns: 1 };
    const state = buildState([await fc.sample(destination, one)], await fc.sample(check, one));
    expect(parseAgentState({ ...send(compactState(state)), ...damage }).success).toBe(false);
  },
);

it('does not take a response that ends early for that of a newer agent', () => {
  const { state, silence, unreadable } = agentFact.parse('answer\nHTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{"sch');
  expect([state, silence, unreadable]).toEqual([null, 'its response ended early', undefined]);
});
