import { describe, expect, it } from 'vitest';
import { findLongestOutage } from '../../vm-lab/load/outage-duration.ts';

describe('findLongestOutage', () => {
  it('returns 0 when no request failed', () => {
    expect(findLongestOutage([], 10).ms).toBe(0);
  });

  it('spans from the last successful request before the outage to the first after it', () => {
    expect(findLongestOutage([1030, 1010, 1020], 10)).toEqual({ fromMs: 1000, toMs: 1040, ms: 40 });
  });

  it('returns the longest of several outages', () => {
    expect(findLongestOutage([100, 200, 210, 300], 10)).toEqual({ fromMs: 190, toMs: 220, ms: 30 });
  });

  it('handles fractional milliseconds', () => {
    expect(findLongestOutage([100.2, 102.2, 104.2], 2).ms).toBeCloseTo(8);
    expect(findLongestOutage([100.2, 104.2], 2).ms).toBeCloseTo(4);
  });
});
