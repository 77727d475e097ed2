import { describe, expect, it } from 'vitest';
import { formatNumber, median } from './statistics.ts';

describe('benchmark statistics', () => {
  it.each([
    [[], Number.NaN],
    [[3], 3],
    [[10, 2], 6],
    [[9, 1, 5], 5],
  ])('the median of %j is %d', (values, expected) => {
    expect(median(values)).toBe(expected);
  });

  it('formats numbers with a precision that suits their size', () => {
    expect([0.4242, 3.72, 128.4, -0.5, Number.NaN].map(formatNumber)).toEqual(['0.42', '3.7', '128', '-0.50', '–']);
  });
});
