/** Fuzzes the importer: any input must yield a topology, open questions or errors, and must never throw. */
import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import { parseDocument } from 'yaml';
import { importKeepalived } from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';

const TEXTS = globSync('cases/*/*.conf', { cwd: import.meta.dirname })
  .sort()
  .map((path) => readFileSync(resolve(import.meta.dirname, path), 'utf8'));

const FRAGMENTS = [
  '{',
  '}',
  '"',
  "'",
  '\\',
  '\n',
  '\\\n',
  '#',
  '!',
  '@a ',
  '$A=',
  '${_X}',
  '~LST(a,b) ',
  '~SEQ(a,3) ',
  'include x\n',
  '\0',
  '\u2028',
  '-1',
  '0',
  '99999999999999999999',
  '1e9',
  '0.0000001',
  '255',
  '256',
  'NaN',
  '__proto__',
  'constructor',
  'toString',
  'fe80::1',
  '10.0.0.0/0',
  '10.0.0.1-',
  '10.0.0.1-10.0.255.1',
  'fwmark',
  'group',
  'weight',
  ': ',
  '&a',
  '*a',
  '%',
  'no',
];

const mutated = fc
  .tuple(
    fc.constantFrom(...TEXTS),
    fc.array(fc.tuple(fc.nat(), fc.nat(30), fc.constantFrom(...FRAGMENTS)), { minLength: 1, maxLength: 8 }),
  )
  .map(([text, cuts]) =>
    cuts.reduce((now, [at, length, fragment]) => {
      const from = at % (now.length + 1);
      return now.slice(0, from) + fragment + now.slice(from + length);
    }, text),
  );

function expectTopologyOrErrors(text: string): void {
  const { topology, notes } = importKeepalived({
    files: [{ director: null, file: { name: 'k.conf', text } }],
    include: () => [],
    addresses: [],
    names: new Map(),
    cluster: null,
  });
  if (topology === null) expect(notes.some(({ kind }) => kind === 'wrong')).toBe(true);
  else {
    expect(parseDocument(topology.text).errors).toEqual([]);
    expect('problems' in loadTopology(topology.text, 't')).toBe(notes.some(({ required }) => required));
  }
  for (const { at, what, why } of notes) {
    expect(at.line).toBeGreaterThan(0);
    expect(what.length).toBeLessThan(90);
    expect(why).not.toBe('');
  }
}

describe('importKeepalived', () => {
  it('survives random edits of a valid file', { timeout: 900_000 }, async () => {
    await fc.assert(fc.property(mutated, expectTopologyOrErrors), {
      numRuns: inject('soak') ? 5_000 : 60,
      seed: inject('seed'),
    });
  });

  it('survives arbitrary text', { timeout: 900_000 }, async () => {
    await fc.assert(fc.property(fc.string({ unit: 'binary', maxLength: 300 }), expectTopologyOrErrors), {
      numRuns: inject('soak') ? 5_000 : 60,
      seed: inject('seed'),
    });
  });

  it.each([
    ['deeply nested blocks', 'a {\n'.repeat(2_000)],
    ['a very long line', 'a '.repeat(500_000)],
    ['backslashes', 'a \\\n'.repeat(50_000)],
    ['quotes', '"'.repeat(60_000)],
    ['unmatched closing braces', '}\n'.repeat(2_000)],
  ])('survives %s', (_name, text) => expectTopologyOrErrors(text));
});
