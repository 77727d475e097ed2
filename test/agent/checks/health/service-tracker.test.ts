import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { HealthStatus } from '../../../../src/agent/checks/health/check-state.ts';
import { evaluateHealthyWeight, evaluateTrackedService } from '../../../../src/agent/checks/health/service-tracker.ts';
import type { ServiceConfig } from '../../../../src/model/config/virtual-service.ts';

describe('a tracked service', () => {
  it.each<[string, number, number, number, HealthStatus]>([
    ['enough', 3, 0, 3, 'up'],
    ['too little, and no results are pending', 2, 0, 3, 'down'],
    ['too little, but pending results could be enough', 2, 1, 3, 'unknown'],
    ['too little, even with the pending results', 1, 1, 3, 'down'],
    ['none', 0, 0, 1, 'down'],
  ])('with healthy weight: %s', (_name, alive, undecided, needed, verdict) => {
    expect(evaluateHealthyWeight({ alive, undecided }, needed)).toBe(verdict);
  });

  it('is never unknown once all results are in, and never gets worse with more healthy weight', async () => {
    const weight = fc.integer({ min: 0, max: 100 });
    await fc.assert(
      fc.property(weight, weight, fc.integer({ min: 1, max: 100 }), (alive, more, needed) => {
        expect(evaluateHealthyWeight({ alive, undecided: 0 }, needed)).not.toBe('unknown');
        if (evaluateHealthyWeight({ alive, undecided: 0 }, needed) === 'up')
          expect(evaluateHealthyWeight({ alive: alive + more, undecided: 0 }, needed)).toBe('up');
      }),
    );
  });
});

describe('the realservers of a service', () => {
  const tracked = (
    weights: Record<string, number>,
    verdicts: Record<string, HealthStatus>,
    needed = 1,
  ): HealthStatus => {
    const realservers = Object.entries(weights).map(([name, weight]) => ({ name, weight }));
    const service = { realservers, quorum: { weight: needed } } as unknown as ServiceConfig;
    const destinations = Object.keys(verdicts).map((realserver) => ({
      service: 's',
      realserver,
      probes: [realserver],
    }));
    return evaluateTrackedService(service, destinations, ([key = '']) => ({ verdict: verdicts[key] ?? 'unknown' }));
  };

  it.each<[string, Record<string, number>, Record<string, HealthStatus>, number, HealthStatus]>([
    ['one healthy realserver is enough by default', { a: 1, b: 1 }, { a: 'up', b: 'down' }, 1, 'up'],
    ['all are down', { a: 1, b: 1 }, { a: 'down', b: 'down' }, 1, 'down'],
    ['the light realserver alone is below the quorum', { a: 2, b: 4 }, { a: 'up', b: 'down' }, 3, 'down'],
    ['the heavy realserver alone reaches the quorum', { a: 2, b: 4 }, { a: 'down', b: 'up' }, 3, 'up'],
    ['a realserver with weight 0 does not count', { a: 0, b: 1 }, { a: 'up', b: 'down' }, 1, 'down'],
    ['a check result is pending', { a: 1, b: 1 }, { a: 'unknown', b: 'down' }, 1, 'unknown'],
    ['a realserver is not in the probe plan yet', { a: 1, b: 1 }, { b: 'down' }, 1, 'unknown'],
    ['the service has no realservers', {}, {}, 1, 'down'],
  ])('%s', (_name, weights, verdicts, needed, verdict) => {
    expect(tracked(weights, verdicts, needed)).toBe(verdict);
  });
});
