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
    ['a value of another kind', destinationPatch({ active: 'many' }), 'ipvs.services.2.destinations.1.active'],
    ['a part of what is counted', destinationPatch({ active: 1.5 }), 'ipvs.services.2.destinations.1.active'],
    ['a field that is taken away', destinationPatch({ weight: [] }), 'ipvs.services.2.destinations.1.weight'],
    [
      'a realserver that is none',
      { patch: { ipvs: { services: { 0: { destinations: { 2: [null] } } } } } },
      'ipvs.services.0.destinations.2',
    ],
    ['a service that is none', { patch: { ipvs: { services: { 3: [5] } } } }, 'ipvs.services.3'],
    [
      'a service without its list',
      { patch: { ipvs: { services: { 1: { destinations: 5 } } } } },
      'ipvs.services.1.destinations',
    ],
    ['a check that is none', { patch: { checks: { 0: { verdict: 'fine' } } } }, 'checks.0.verdict'],
    ['no lists at all', { patch: { ipvs: 5 } }, 'ipvs'],
    ['no state before it', { patch: {} }, ''],
  ])('is rejected with the path of the error: %s', (_what, line, place) => {
    // biome-ignore format: a table
    const before: AgentState | null = place === '' ? null : applyStreamLine(first, destinationPatch({ active: 8 }));
    expect(() => applyStreamLine(before, line)).toThrow(`${place}: `);
  });
});
