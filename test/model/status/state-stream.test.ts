/** Tests how lines of the state stream update the state, and which lines are rejected. */
import { describe, expect, it } from 'vitest';
import type { AgentState } from '../../../src/model/status/agent-state.ts';
import { applyStreamLine } from '../../../src/model/status/state-stream.ts';
import { createAgentState } from '../../controller/tui/cluster-fixture.ts';

const first = applyStreamLine(null, {
  schema: 1,
  everyMs: 1_000,
  state: createAgentState('lb1', { services: 3, realservers: 2 }),
});

/** Returns a patch for the second realserver of the third service. */
const destinationPatch = (change: object) => ({
  patch: { ipvs: { services: { 2: { destinations: { 1: change } } } } },
});

describe('a line of the state stream', () => {
  it('updates the patched fields and preserves the identity of other objects', () => {
    const next = applyStreamLine(first, destinationPatch({ active: 7 }));
    expect(next.ipvs.services[2]?.destinations[1]).toMatchObject({ name: 'web2', active: 7 });
    expect(next.ipvs.services[1]).toBe(first.ipvs.services[1]);
  });

  it.each<[string, object, string]>([
    ['a value of the wrong type', destinationPatch({ active: 'many' }), 'ipvs.services.2.destinations.1.active'],
    ['a fraction in an integer field', destinationPatch({ active: 1.5 }), 'ipvs.services.2.destinations.1.active'],
    ['a deleted required field', destinationPatch({ weight: [] }), 'ipvs.services.2.destinations.1.weight'],
    [
      'an invalid realserver',
      { patch: { ipvs: { services: { 0: { destinations: { 2: [null] } } } } } },
      'ipvs.services.0.destinations.2',
    ],
    ['an invalid service', { patch: { ipvs: { services: { 3: [5] } } } }, 'ipvs.services.3'],
    [
      'a service without a destination list',
      { patch: { ipvs: { services: { 1: { destinations: 5 } } } } },
      'ipvs.services.1.destinations',
    ],
    ['an invalid check', { patch: { checks: { 0: { verdict: 1 } } } }, 'checks.0.verdict'],
    ['an invalid ipvs section', { patch: { ipvs: 5 } }, 'ipvs'],
    ['a patch before the first state', { patch: {} }, ''],
  ])('is rejected with the path of the error: %s', (_what, line, place) => {
    // biome-ignore format: a table
    const before: AgentState | null = place === '' ? null : applyStreamLine(first, destinationPatch({ active: 8 }));
    expect(() => applyStreamLine(before, line)).toThrow(`${place}: `);
  });
});
