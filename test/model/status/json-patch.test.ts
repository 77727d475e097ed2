import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { applyPatch, createPatch, PatchError } from '../../../src/model/status/json-patch.ts';

const before = { at: 1, name: 'lb1', gone: true, list: [{ weight: 1, counts: [1, 2] }, { weight: 2 }], same: { a: 1 } };

describe('a patch', () => {
  it('contains only the changes', () => {
    const after = {
      at: 2,
      name: 'lb1',
      list: [{ weight: 0, counts: [1, 2] }, { weight: 2 }],
      same: { a: 1 },
      is: null,
    };
    expect(createPatch(before, after)).toEqual({ at: 2, list: { 0: { weight: 0 } }, is: [null], gone: [] });
  });

  it.each<[string, unknown, unknown, unknown]>([
    ['nothing', { a: [1] }, { a: [1] }, undefined],
    ['a list that grows', [1], [1, { a: 2 }], { 1: [{ a: 2 }] }],
    ['a list that shrinks', [1, 2, 3], [1], { length: 1 }],
    ['an array replaced by an object', { a: [1] }, { a: { 0: 1 } }, { a: [{ 0: 1 }] }],
    ['null replaced by an object', { a: null }, { a: {} }, { a: [{}] }],
    ['an undefined field, which JSON leaves out', { a: 1, b: undefined }, { a: undefined, b: undefined }, { a: [] }],
  ])('is correct for %s', (_name, from, to, patch) => {
    expect(createPatch(from, to)).toEqual(patch);
  });

  it('reproduces any value after a round trip through JSON', async () => {
    const value = fc.letrec((tie) => ({
      node: fc.oneof(
        { maxDepth: 3, withCrossShrink: true },
        fc.constantFrom(0, 1, '', 'x', null, true),
        fc.array(tie('node'), { maxLength: 4 }),
        fc.dictionary(fc.constantFrom('a', 'b', 'length', '0'), tie('node'), { noNullPrototype: true }),
      ),
    })).node;
    await fc.assert(
      fc.property(value, value, (from, to) => {
        const patch = createPatch(from, to);
        if (patch === undefined) expect(to).toEqual(from);
        else expect(applyPatch(from, JSON.parse(JSON.stringify(patch)))).toEqual(to);
      }),
      { numRuns: 2_000 },
    );
  });

  it('preserves the identity of unchanged objects', () => {
    const after = applyPatch(before, { list: { 1: { weight: 7 } } }) as typeof before;
    expect(after.list[1]).toEqual({ weight: 7 });
    expect(after.list[0]).toBe(before.list[0]);
    expect(after.same).toBe(before.same);
    expect(before.list[1]?.weight).toBe(2);
  });

  it.each<[string, unknown]>([
    ['patches a field of a scalar', { at: { x: 1 } }],
    ['leaves a gap in an array', { list: { 5: [1] } }],
    ['uses a non-numeric array index', { list: { x: 1 } }],
    ['sets a length beyond the end of the array', { list: { length: 9 } }],
    ['sets a non-numeric length', { list: { length: 'x' } }],
    ['deletes the root value', []],
    ['sets __proto__', JSON.parse('{"__proto__": {"x": 1}}')],
  ])('is rejected if it %s', (_name, patch) => {
    expect(() => applyPatch(before, patch)).toThrow(PatchError);
  });
});
