/** Fuzzes the loader: any input must yield a Config or problems with valid positions, and must never throw. */
import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { formatProblem } from '../../../src/model/config/validation-problem.ts';
import { withByteEdits, withLineChanges } from './text-mutations.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const TEXTS = globSync('inventory/topologies/*.yaml', { cwd: ROOT })
  .sort()
  .map((path) => readFileSync(resolve(ROOT, path), 'utf8'));

/** @returns whether there were problems. */
function expectConfigOrProblems(text: string): boolean {
  const result = loadTopology(text, 'topology.yaml');
  if ('config' in result) {
    expect(JSON.parse(JSON.stringify(result.config))).toEqual(result.config);
    return false;
  }
  const lines = text.split('\n').length;
  expect(result.problems.length).toBeGreaterThan(0);
  expect(result.problems.some(({ severity }) => severity === 'error')).toBe(true);
  for (const problem of result.problems) {
    expect(problem.line).toBeGreaterThanOrEqual(1);
    expect(problem.line).toBeLessThanOrEqual(lines + 1);
    expect(problem.column).toBeGreaterThanOrEqual(1);
    expect(problem.message).not.toBe('');
    expect(formatProblem(problem)).toMatch(/^topology\.yaml:\d+:\d+: /);
    expect(problem.message).not.toMatch(/undefined|\[object|NaN|at .*\.ts:/);
  }
  return true;
}

describe('mutated topologies', () => {
  it('survive random byte edits', async () => {
    await fc.assert(
      fc.property(withByteEdits(TEXTS), (text) => expectConfigOrProblems(text) !== undefined),
      { numRuns: inject('soak') ? 3000 : 200 },
    );
  }, 120_000);

  it('survive replaced values and dropped, duplicated or swapped lines', async () => {
    await fc.assert(
      fc.property(withLineChanges(TEXTS), (text) => expectConfigOrProblems(text) !== undefined),
      { numRuns: inject('soak') ? 2000 : 133 },
    );
  }, 120_000);

  it('survive arbitrary text', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 200 }), (text) => expectConfigOrProblems(text) !== undefined),
      { numRuns: inject('soak') ? 750 : 50 },
    );
  });
});

describe('pathological YAML', () => {
  const head = 'cluster: a\ndirectors: { lb1: { dip: { eth1: 10.0.0.1 } } }\n';
  const bomb = (): string => {
    const levels = Array.from({ length: 12 }, (_, level) =>
      level === 0
        ? 'a0: &a0 [x, x, x, x, x, x, x, x, x, x]'
        : `a${level}: &a${level} [${Array(10).fill(`*a${level - 1}`)}]`,
    );
    return `${head}${levels.join('\n')}\n`;
  };

  it.each([
    ['ten thousand open brackets', `cluster: ${'['.repeat(10_000)}`],
    ['a hundred nested lists', `${head}groups: { a: ${'['.repeat(100)}${']'.repeat(100)} }\n`],
    ['a billion aliases', bomb()],
    ['a cycle through two anchors', `${head}groups: &a { x: &b { y: *a }, z: *b }\n`],
    ['a key of 100,000 letters', `${head}${'k'.repeat(100_000)}: 1\n`],
    [
      'five thousand unknown keys',
      `${head}${Array.from({ length: 5_000 }, (_, index) => `key${index}: 1`).join('\n')}\n`,
    ],
    ['a value of a megabyte', `cluster: ${'x'.repeat(1_000_000)}\n`],
    ['Windows line ends', head.replaceAll('\n', '\r\n').replace('cluster', 'clutser')],
    ['a byte order mark', `\ufeff${head}x: 1`],
    ['two documents', `${head}---\n${head}`],
  ])('%s: is rejected', (_title, text) => {
    expect(expectConfigOrProblems(text)).toBe(true);
  });
});
