/** Each limit refuses with one message that states it. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseDocument, stringify } from 'yaml';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { YamlOutline } from '../../../src/model/config/parser/yaml-outline.ts';
import { YamlSizeGuard } from '../../../src/model/config/parser/yaml-size.ts';
import { TopologyOutline } from '../../../src/model/config/topology-outline.ts';

const HEAD = 'cluster: a\ndirectors: { lb1: { dip: { eth1: 10.0.0.1 } } }\n';
const repeat = (count: number, format: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => format(index)).join('');
const realservers = (count: number): string =>
  `realservers:\n${repeat(count, (index) => `  r${index}: { rip: 10.1.${index >> 8}.${index & 255} }\n`)}`;
const services = (count: number, keys = ''): string =>
  `services:\n${repeat(count, (index) => `  s${index}: { listen: 10.0.0.9:${index + 1}, mode: dr${keys} }\n`)}`;

it.each<[string, () => string]>([
  ['64 levels', () => `${HEAD}x-a: ${'['.repeat(100_000)}`],
  ['64 levels', () => `${HEAD}x-a:\n  ${'- '.repeat(100_000)}`],
  ['64 levels', () => repeat(100, (index) => `${' '.repeat(index)}a:\n`)],
  ['500,000 lines', () => HEAD + '\n'.repeat(500_000)],
  ['500,000 values', () => `x-a: [${','.repeat(500_001)}]`],
  ['255 directors', () => `directors:\n${repeat(256, (index) => `  d${index}: {}\n`)}`],
  ['255 directors', () => `x-d: &d\n${repeat(256, (index) => `  d${index}: {}\n`)}directors: *d\n`],
  ['2,000 VRRP instances', () => `{"vrrp": {${repeat(2001, (index) => `"v${index}": {},`)}}}`],
  ['20,000 realservers', () => HEAD + realservers(20_001)],
  ['20,000 services', () => HEAD + services(20_001)],
  ['200,000 destinations', () => HEAD + realservers(500) + services(401)],
  [
    '200,000 destinations',
    () =>
      `${HEAD}${realservers(500)}${services(300, ', realservers: [g, g]')}groups: { g: [${repeat(500, (index) => `r${index},`)}] }`,
  ],
  ['400,000 health checks', () => HEAD + realservers(500) + services(300, ', checks: [tcp, ping, smtp]')],
])('refuses more than %s (%#)', (limit, build) => {
  expect(loadTopology(build(), 't')).toEqual({
    problems: [expect.objectContaining({ message: expect.stringContaining(`more than ${limit}`) })],
  });
});

const measureTopology = (text: string) => new YamlSizeGuard().measure(text, new TopologyOutline().addFile(text));

it('allows 10,000 services with 10,000 realservers, and refuses long lists without parsing them', () => {
  const listing = (count: number): string => `, realservers: [${Array(count).fill('r1')}]`;
  expect(measureTopology(HEAD + realservers(10_000) + services(10_000, listing(20)))).toBeNull();
  expect(measureTopology(HEAD + realservers(10_000) + services(10_000, ', <<: *a'))).toBeNull();
  expect(measureTopology(HEAD + services(10_000, listing(21)))?.message).toContain('200,000 destinations');
  expect(measureTopology(HEAD + realservers(10_000) + services(30))?.message).toContain('200,000 destinations');
});

it('does not count brackets and colons in text', () => {
  const line = `${'[{: '.repeat(100)}\n`;
  expect(
    new YamlSizeGuard().measure(`# ${line}a: |\n  ${line}b: "${line.trim()}"\nc: x${'['.repeat(100)}\n`),
  ).toBeNull();
});

it('finds the keys and the depth in the output of the YAML library', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'ab [{}],:-#\'"\\\n|&'), maxLength: 40 });
  const { tree } = fc.letrec((tie) => ({
    tree: fc.oneof(
      { maxDepth: 4 },
      text,
      fc.array(tie('tree')),
      fc.dictionary(fc.stringMatching(/^k[a-z :]{0,5}$/), tie('tree')),
    ),
  }));
  const measure = (value: unknown): { keys: number; depth: number } => {
    if (typeof value !== 'object' || value === null) return { keys: 0, depth: 0 };
    const children = Object.values(value).map(measure);
    const keys = children.reduce((sum, child) => sum + child.keys, Array.isArray(value) ? 0 : children.length);
    return { keys, depth: 1 + Math.max(0, ...children.map(({ depth }) => depth)) };
  };
  await fc.assert(
    fc.property(tree, fc.constantFrom('block', 'flow'), (value, collectionStyle) => {
      const yaml = stringify({ value }, { collectionStyle, lineWidth: 50 });
      // The library cannot read all of its own output in flow style.
      const document = parseDocument(yaml, { logLevel: 'error' });
      fc.pre(document.errors.length === 0 && JSON.stringify(document) === JSON.stringify({ value }));
      const outline = new YamlOutline(yaml);
      const entries = [];
      for (let entry = outline.next(); entry !== null; entry = outline.next()) entries.push(entry);
      const keys = entries.filter(({ kind }) => kind === 'key').length;
      expect({ keys, depth: Math.max(...entries.map(({ depth }) => depth)) }).toEqual(measure({ value }));
    }),
    { numRuns: 300 },
  );
});

it('stops at the first error of a long file that is not YAML', () => {
  expect(loadTopology('] ] ]\n'.repeat(50_000), 't')).toEqual({ problems: [expect.objectContaining({ line: 1 })] });
});

describe('a topology with many problems', () => {
  const withKeys = (count, indent) =>
    `ipvs:\n${Array.from({ length: count }, (_, at) => `${indent}key${at}: 1\n`).join('')}`;

  it('gets the first 100, and a line that says that there are more', () => {
    const { problems } = loadTopology(withKeys(5000, '  '), 't');
    expect([problems.length, problems.at(-1).message]).toEqual([101, expect.stringContaining('more problems')]);
  });

  it('is refused before it is parsed if they are all at the top level', () => {
    expect(loadTopology(withKeys(5000, ''), 't').problems).toMatchObject([{ line: 1001 }]);
  });
});
