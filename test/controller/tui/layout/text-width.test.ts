/** Text by the cells that it takes: what is cut, and what goes on in the next line. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { clipped, widthOf, wrapped } from '../../../../src/controller/tui/layout/text-width.ts';

it.each([
  ['one two three', 8, ['one two', 'three']],
  ['abcdefghij kl', 4, ['abcd', 'efgh', 'ij', 'kl']],
  ['名前が長い', 4, ['名前', 'が長', 'い']],
  ['', 5, ['']],
])('%j in lines of %i', (text, width, lines) => {
  expect(wrapped(text, width)).toEqual(lines);
});

it('loses no character, and has no line that is too long', () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', ' ', '名', 'é', '👩‍👧'), maxLength: 60 });
  fc.assert(
    fc.property(text, fc.integer({ min: 2, max: 20 }), (said, width) => {
      const lines = wrapped(said, width);
      expect(lines.join('').replaceAll(' ', '')).toBe(said.replaceAll(' ', ''));
      expect(Math.max(...lines.map(widthOf))).toBeLessThanOrEqual(width);
      expect(widthOf(clipped(said, width, '…'))).toBeLessThanOrEqual(width);
    }),
  );
});
