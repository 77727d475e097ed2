import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { buildTopologyJsonSchema, explainKey, listKeyDocs } from '../../../src/model/config/explain-keys.ts';
import type { ValueParser } from '../../../src/model/config/parser/combinators.ts';
import { parseYamlDocument } from '../../../src/model/config/parser/yaml-document.ts';
import type { Raw } from '../../../src/model/config/parser/yaml-node-tree.ts';
import { topology } from '../../../src/model/config/schema/topology.ts';
import type { RawProblem } from '../../../src/model/config/validation-problem.ts';
import { findSchemaErrors } from './json-schema-validator.ts';
import { loadCases } from './validation-cases.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const FULL = readFileSync(resolve(ROOT, 'inventory/topologies/full.yaml'), 'utf8');

/** Lists the key path of every node as an array of keys, without list indexes. */
function listKeyPaths(raw: Raw, steps: readonly string[] = []): string[][] {
  const here = [...steps];
  if (raw.kind === 'scalar') return [here];
  if (raw.kind === 'list') return [here, ...raw.items.flatMap((item) => listKeyPaths(item, steps))];
  return [here, ...[...raw.entries].flatMap(([key, child]) => listKeyPaths(child, [...steps, key]))];
}

function matchesPattern(pattern: string, steps: readonly string[]): boolean {
  const wanted = pattern.split('.');
  return wanted.length === steps.length && wanted.every((step, index) => step === '*' || step === steps[index]);
}

describe('the schema and full.yaml', () => {
  const { root } = parseYamlDocument(FULL);
  if (root === null) throw new Error('full.yaml cannot be read');
  const paths = listKeyPaths(root);

  it('every key of the schema appears in full.yaml', () => {
    const missing = listKeyDocs().filter(
      (key) => !key.paths.some((path) => paths.some((steps) => matchesPattern(path, steps))),
    );
    // Some keys appear in another place or form: a check's `port` is short for `connect: { port }`, check timing is set
    // in check_defaults, and `ping` is written as a single word. `routing_key` excludes the keys for DingTalk,
    // and `conntrackd` excludes a third director.
    const names = new Set([...paths.map((steps) => steps.at(-1)), 'ping', 'routing_key', 'conntrackd']);
    // These keys need another file.
    for (const name of ['extends', 'rip_from', 'weight_from', 'defaults']) names.add(name);
    const last = (path = ''): string | undefined => path.split('.').at(-1);
    expect(missing.filter((key) => !names.has(last(key.paths[0]))).map((key) => key.paths)).toEqual([]);
    expect(FULL).toMatch(/^ *- ping$/m);
  });

  it('every key of full.yaml is in the schema', () => {
    const findings: RawProblem[] = [];
    expect(topology.parse(root, findings)).toBeDefined();
    expect(findings).toEqual([]);
  });
});

describe('the key documentation', () => {
  const keys = listKeyDocs();

  it('covers more than 150 keys', () => expect(keys.length).toBeGreaterThan(150));

  it.each(keys.map((key) => [key.paths[0] ?? '', key] as const))('%s is fully documented', (_path, key) => {
    expect(key.meaning).toMatch(/\S.*[.…]$/);
    expect(key.expected).not.toBe('');
    expect(key.example).not.toBe('');
    expect(key.required).toBe(key.default === null);
  });

  it.each(keys.map((key) => [key.paths[0] ?? '', key] as const))('the example of %s is valid', (path, key) => {
    const findings: RawProblem[] = [];
    const { root, findings: syntax } = parseYamlDocument(key.example);
    expect(syntax).toEqual([]);
    if (root === null) throw new Error(`the example of ${path} is empty`);
    getParserAt(topology, path.split('.')).parse(root, findings);
    expect(findings).toEqual([]);
  });

  /** Finds the parser of a key by its path, looking through lists and alternative notations. */
  function getParserAt(parser: ValueParser<unknown>, steps: readonly string[]): ValueParser<unknown> {
    const found = search(parser, steps);
    if (found === undefined) throw new Error(`no parser at ${steps.join('.')}`);
    return found;
  }

  function search(parser: ValueParser<unknown>, steps: readonly string[]): ValueParser<unknown> | undefined {
    const [step, ...rest] = steps;
    if (step === undefined) return parser;
    for (const child of parser.children) {
      const found =
        child.step === '' ? search(child.parser, steps) : child.step === step ? search(child.parser, rest) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  }

  it.each([
    ['vrrp.public.advert_interval', ['vrrp.*.advert_interval']],
    ['vrrp.*.advert_interval', ['vrrp.*.advert_interval']],
    ['vrrp.advert_interval', ['vrrp.*.advert_interval']],
    ['advert_interval', ['vrrp.*.advert_interval']],
    ['services.http.realservers[0].weight', ['services.*.realservers.weight']],
    ['garp.refresh', ['vrrp.*.garp.refresh']],
    ['services', ['services']],
    ['vips', ['directors.*.vips', 'vrrp.*.vips', 'bgp.announce.*.vips']],
  ])('%s finds %j', (key, paths) => {
    expect(explainKey(key).found.map((doc) => doc.paths[0])).toEqual(paths);
  });

  it('a misspelt key gets a suggestion', () => {
    expect(explainKey('advert_intervall')).toEqual({ found: [], suggestion: 'advert_interval' });
    expect(explainKey('')).toMatchObject({ found: [] });
    expect(explainKey('constructor')).toMatchObject({ found: [] });
  });
});

describe('the JSON Schema', () => {
  const schema = buildTopologyJsonSchema();

  it('is plain JSON and uses draft 2020-12', () => {
    expect(schema['$schema']).toBe('https://json-schema.org/draft/2020-12/schema');
    expect(JSON.parse(JSON.stringify(schema))).toEqual(schema);
  });

  it.each(globSync('inventory/topologies/*.yaml', { cwd: ROOT }).sort())('accepts %s', (path) => {
    expect(findSchemaErrors(parse(readFileSync(resolve(ROOT, path), 'utf8')), schema)).toEqual([]);
  });

  it('rejects unknown keys, missing keys and invalid values', () => {
    const good = { cluster: 'a', directors: { lb1: { dip: { eth1: '10.0.0.1' } } } };
    expect(findSchemaErrors(good, schema)).toEqual([]);
    expect(findSchemaErrors({ ...good, clutser: 'b' }, schema)).not.toEqual([]);
    expect(findSchemaErrors({ directors: good.directors }, schema)).not.toEqual([]);
    expect(findSchemaErrors({ ...good, check_defaults: { interval: 5 } }, schema)).not.toEqual([]);
    expect(findSchemaErrors({ ...good, firewall: 'mange' }, schema)).not.toEqual([]);
  });

  it('accepts what validate accepts', () => {
    const valid = loadCases('cases/*.yaml', import.meta.dirname).filter(({ expected }) =>
      expected.every((line) => line.includes(': warning: ')),
    );
    expect(valid.length).toBeGreaterThan(3);
    for (const { text } of valid) expect(findSchemaErrors(parse(text, { merge: true }), schema)).toEqual([]);
  });
});
