/**
 * The interoperability matrix: our VRRP process paired with a real keepalived or FRR. The cases mostly wait, so they
 * run concurrently, each in its own namespaces.
 */
// @module-tag root
// @module-tag keepalived
// @module-tag vtysh

import { describe, expect, inject, it } from 'vitest';
import { retryBecause } from '../retry.ts';
import { AXES, EXCLUDED_CASES, formatCaseName, INTEROP_CASES, sampleCases } from './interop/matrix.ts';
import { runCase, runPlainChecksumCase } from './interop/scenarios.ts';

describe('the interoperability matrix', () => {
  it('runs every combination of the axes or gives a reason for excluding it', () => {
    const all = Object.values(AXES).reduce((product, { length }) => product * length, 1);
    expect(INTEROP_CASES.length + EXCLUDED_CASES.length).toBe(all);
    expect(new Set([...INTEROP_CASES, ...EXCLUDED_CASES.map(([testCase]) => testCase)].map(formatCaseName)).size).toBe(
      all,
    );
  });

  it('covers every value of every axis in a quick run', () => {
    for (let seed = 0; seed < 20; seed++) {
      const sample = sampleCases(seed);
      expect(new Set(sample.map(formatCaseName)).size).toBe(14);
      for (const [axis, values] of Object.entries(AXES))
        expect(new Set(sample.map((testCase) => testCase[axis as keyof typeof AXES]))).toEqual(
          new Set<unknown>(values),
        );
    }
  });
});

const CHOSEN = inject('soak') ? INTEROP_CASES : sampleCases(inject('seed'));

describe.concurrent('with a real peer', () => {
  it.each(AXES.peer)('a checksum without the pseudo-header: %s discards it', (peer) => runPlainChecksumCase(peer));

  it.each(CHOSEN.map((testCase) => [formatCaseName(testCase), testCase] as const))(
    '%s',
    retryBecause('compares takeover times with the VRRP timers'),
    (_name, testCase) => runCase(testCase),
  );
});
