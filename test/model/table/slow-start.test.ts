import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import { computeRampedWeight, estimateServedMs } from '../../../src/model/table/slow-start.ts';

const PARAMETERS = { seed: inject('seed'), numRuns: inject('soak') ? 20_000 : 1_000 };
const weights = fc.integer({ min: 0, max: 65_535 });
const times = fc.integer({ min: 1, max: 86_400_000 });

describe('slow start', () => {
  it.each<[servedMs: number, weight: number]>([
    [0, 1],
    [5_999, 1],
    [6_000, 2],
    [15_000, 5],
    [29_999, 9],
    [30_000, 10],
    [Number.POSITIVE_INFINITY, 10],
  ])('after %i ms of 30 s, a weight of 10 is ramped to %i', (servedMs, weight) => {
    expect(computeRampedWeight(10, servedMs, 30_000)).toBe(weight);
  });

  it('does not change weights 0 and 1, or services without slow start', () => {
    expect([
      computeRampedWeight(0, 0, 30_000),
      computeRampedWeight(1, 0, 30_000),
      computeRampedWeight(10, 0, 0),
    ]).toEqual([0, 1, 10]);
  });

  it('rises monotonically from 1 to the configured weight', async () => {
    await fc.assert(
      fc.property(weights, times, fc.array(fc.nat(100_000_000), { maxLength: 20 }), (weight, slowStartMs, moments) => {
        const found = moments
          .sort((a, b) => a - b)
          .map((servedMs) => computeRampedWeight(weight, servedMs, slowStartMs));
        for (const [index, one] of found.entries()) {
          expect(one).toBeGreaterThanOrEqual(index === 0 ? Math.min(1, weight) : (found[index - 1] ?? 0));
          expect(one).toBeLessThanOrEqual(weight);
        }
        expect(computeRampedWeight(weight, slowStartMs, slowStartMs)).toBe(weight);
      }),
      PARAMETERS,
    );
  });

  it('resumes from the weight in the kernel after a restart, ahead by at most a rounding error', async () => {
    await fc.assert(
      fc.property(weights, times, fc.nat(100_000_000), (weight, slowStartMs, servedMs) => {
        const found = computeRampedWeight(weight, servedMs, slowStartMs);
        const readMs = estimateServedMs(found, weight, slowStartMs);
        expect(computeRampedWeight(weight, readMs, slowStartMs)).toBeGreaterThanOrEqual(found);
        if (found < weight) expect(readMs).toBeLessThanOrEqual(servedMs + 1);
      }),
      PARAMETERS,
    );
  });
});
