import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { assignLeases, type Leases } from '../../../src/agent/table/stable-number-allocation.ts';

const numbers = (leases: Leases) =>
  Object.fromEntries(Object.entries(leases).map(([name, { number }]) => [name, number]));

describe('leases', () => {
  it('give a name the same number regardless of earlier assignments', () => {
    const first = assignLeases({}, ['a', 'b', 'c'], 1_000, 1);
    const without = assignLeases(first, ['b'], 1_000, 2);
    expect(numbers(assignLeases(without, ['c', 'a'], 1_000, 3))).toEqual(numbers(first));
    expect(assignLeases({}, ['b'], 1_000, 9)['b']?.number).toBe(first['b']?.number);
  });

  it('reassign the longest unused number, and only when none is free', () => {
    const full = assignLeases(assignLeases(assignLeases({}, ['a', 'b', 'c'], 3, 1), ['b', 'c'], 3, 2), ['c'], 3, 3);
    const next = assignLeases(full, ['c', 'd'], 3, 4);
    expect(next['d']?.number).toBe(full['a']?.number);
    expect(next['a']).toBeUndefined();
    expect(next['b']).toEqual({ number: full['b']?.number, unwantedSince: 3 });
    const last = assignLeases(next, ['c', 'd', 'e', 'f'], 3, 5);
    expect([last['e']?.number, last['f']]).toEqual([full['b']?.number, undefined]);
  });

  it('drop numbers that are outside a reduced range', () => {
    const before = assignLeases({}, ['a', 'b', 'c', 'd'], 1_000, 1);
    for (const { number } of Object.values(assignLeases(before, ['a', 'b'], 2, 2))) expect(number).toBeLessThan(2);
  });

  it('never assign a number twice, and keep the number of a name that stays in use', async () => {
    const wantedSets = fc.array(fc.uniqueArray(fc.constantFrom(...'abcdefghij'), { maxLength: 6 }), { maxLength: 12 });
    await fc.assert(
      fc.property(wantedSets, fc.integer({ min: 6, max: 12 }), (rounds, count) => {
        let leases: Leases = {};
        for (const [wallMs, wanted] of rounds.entries()) {
          const next = assignLeases(leases, wanted, count, wallMs);
          const used = Object.values(next).map(({ number }) => number);
          expect(new Set(used).size).toBe(used.length);
          for (const name of wanted) {
            expect(next[name]?.unwantedSince).toBeNull();
            if (leases[name] !== undefined) expect(next[name]?.number).toBe(leases[name].number);
          }
          leases = next;
        }
      }),
    );
  });
});
