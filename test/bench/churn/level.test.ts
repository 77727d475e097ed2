import { expect, it } from 'vitest';
import { findPeaks, levelsOff } from './level.ts';

it('a series levels off if its last third peaks no higher than its second', () => {
  expect(findPeaks([1, 5, 9, 7, 8, 9])).toEqual([5, 9, 9]);
  expect(levelsOff([1, 5, 9, 7, 8, 9])).toBe(true);
  expect(levelsOff([100, 103, 106, 109, 112, 115])).toBe(false);
  expect(levelsOff([])).toBe(false);
});
