import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { planShift } from '../../../src/controller/steps/drain/share-plan.ts';
import { divideShares, getShares } from '../../../src/model/table/shares.ts';

const anyWeights = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 30 });
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

function divide(groups, shares) {
  const members = Object.entries(groups).flatMap(([shareGroup, weights]) =>
    weights.map((weight) => [{ shareGroup }, weight]),
  );
  return [...divideShares(new Map(members), new Map(Object.entries(shares))).values()];
}

it('gives groups of any size their share within 2% of it', async () => {
  const property = fc.property(anyWeights, anyWeights, fc.integer({ min: 1, max: 99 }), (blue, green, percent) => {
    const weights = divide({ blue, green }, { blue: 100 - percent, green: percent });
    expect(Math.abs((100 * sum(weights.slice(blue.length))) / sum(weights) / percent - 1)).toBeLessThanOrEqual(0.021);
    expect(weights.every((weight) => Number.isInteger(weight) && weight >= 1 && weight <= 65_535)).toBe(true);
  });
  await fc.assert(property);
});

it('uses the smallest weights', () => {
  expect(divide({ blue: [1, 1, 1], green: [1, 1] }, { blue: 90, green: 10 })).toEqual([6, 6, 6, 1, 1]);
});

it('ignores a shift that would leave no realserver with a share', () => {
  const service = { name: 'web', shares: { blue: 100, green: 0 }, realservers: [{ shareGroup: 'blue' }] };
  const shift = Object.entries({ blue: 0, green: 100 }).map(([group, weight]) => ({
    realserver: `share:${group}`,
    service: 'web',
    weight,
    until: null,
  }));
  expect(Object.fromEntries(getShares(service, shift, 0))).toEqual(service.shares);
});

it.each([
  [[60, 30, 10], [60, 30, 10], 55, [30, 15, 55]],
  [[0, 0, 100], [75, 25, 0], 20, [60, 20, 20]],
  [[0, 0, 100], [0, 0, 100], 49, [26, 25, 49]],
  [[100, 0, 0], [50, 50, 0], 10, [90, 0, 10]],
])('shifts %j, with %j in the topology, to %i for the last group', (now, configured, percent, expected) => {
  const groups = now.map((own, index) => ({ name: `g${index}`, percent: own, configured: configured[index] }));
  expect(Object.values(planShift({ service: 'web', groups }, 'g2', percent).shares)).toEqual(expected);
});
