/** Tests truncating and wrapping by terminal cells. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { getTextWidth, truncate, wrapText } from '../../../../src/controller/tui/layout/text-width.ts';

it.each([
  ['one two three', 8, ['one two', 'three']],
  ['abcdefghij kl', 4, ['abcd', 'efgh', 'ij', 'kl']],
  ['名前が長い', 4, ['名前', 'が長', 'い']],
  ['', 5, ['']],
])('wraps %j at width %i', (text, width, lines) => {
  expect(wrapText(text, width)).toEqual(lines);
});

it('loses no character and never exceeds the width', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', ' ', '名', 'é', '👩‍👧'), maxLength: 60 });
  await fc.assert(
    fc.property(text, fc.integer({ min: 2, max: 20 }), (input, width) => {
      const lines = wrapText(input, width);
      expect(lines.join('').replaceAll(' ', '')).toBe(input.replaceAll(' ', ''));
      expect(Math.max(...lines.map(getTextWidth))).toBeLessThanOrEqual(width);
      expect(getTextWidth(truncate(input, width, '…'))).toBeLessThanOrEqual(width);
    }),
  );
});
