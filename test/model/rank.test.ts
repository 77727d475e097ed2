import { expect, it } from 'vitest';
import { BEST_RANK, findLowerStep } from '../../src/model/rank.ts';
import { read } from '../docs/pages.ts';

const FAULTS = {
  barred: { isBarred: true },
  failing: { failing: 1 },
  empty: { empty: 1 },
  unproven: { isUnproven: true },
  fallback: { fallbacks: 1 },
};
const STEPS = Object.keys(FAULTS);

it.each(STEPS)('puts %s below a director with all later faults', (step) => {
  const one = { ...BEST_RANK, ...FAULTS[step] };
  const other = Object.assign({ ...BEST_RANK }, ...STEPS.slice(STEPS.indexOf(step) + 1).map((later) => FAULTS[later]));
  expect([findLowerStep(one, other), findLowerStep(other, one), findLowerStep(one, one)]).toEqual([
    step,
    undefined,
    undefined,
  ]);
});

it('does not count a fallback beside a director that is close to one', () => {
  expect(findLowerStep({ ...BEST_RANK, fallbacks: 1 }, { ...BEST_RANK, isDegraded: true })).toBeUndefined();
});

it('is the table in the manual, in its order', () => {
  expect([...read('docs/architecture.md').matchAll(/^\| \d\. `(\w+)` \|/gm)].map(([, step]) => step)).toEqual(STEPS);
});
