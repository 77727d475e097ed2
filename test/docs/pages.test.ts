/** Keeps the manual correct: generated pages are current, example topologies are valid, and links resolve. */
import { existsSync, globSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isMap, isScalar, parseDocument, type YAMLMap } from 'yaml';
import { GENERATED_PAGES } from '../../bin/reference/generated-pages.ts';
import { toAnchor } from '../../bin/reference/markdown.ts';
import { listKeyDocs } from '../../src/model/config/explain-keys.ts';
import { loadTopology } from '../../src/model/config/load-topology.ts';

import { listBlocks, PAGES, ROOT, read, readProse } from './pages.ts';

const BASE_TOPOLOGY = 'inventory/topologies/dr.yaml';

/** Maps are merged; lists and scalars are replaced. Works on nodes, so that scalars keep their quotes. */
function mergeInto(base: YAMLMap, fragment: YAMLMap): void {
  for (const { key, value } of fragment.items) {
    const existing = base.get(key, true);
    if (isMap(existing) && isMap(value)) mergeInto(existing, value);
    else base.set(key, value);
  }
}

/** A block that starts with `cluster:` is a complete topology. Any other block is merged into the base topology. */
function findTopologyErrors(yaml: string): string[] {
  const { contents, errors } = parseDocument(yaml);
  if (errors.length > 0) return errors.map(({ message }) => message);
  if (!isMap(contents)) return ['not a topology: mark other YAML as yml'];
  const firstKey = contents.items[0]?.key;
  const isComplete = isScalar(firstKey) && firstKey.value === 'cluster';
  const merged = parseDocument(read(BASE_TOPOLOGY));
  mergeInto(merged.contents as YAMLMap, contents);
  const loaded = loadTopology(isComplete ? yaml : String(merged), '/cluster/topology.yaml');
  const problems = 'problems' in loaded ? loaded.problems : [];
  return problems.filter(({ severity }) => severity === 'error').map(({ path, message }) => `${path}: ${message}`);
}

/** As on GitHub, the second heading with the same text gets the suffix `-1`. */
function listAnchors(page: string): string[] {
  const anchors = (readProse(page).match(/(?<=^#+ ).*/gm) ?? []).map(toAnchor);
  return anchors.map((anchor, index) => {
    const repeats = anchors.slice(0, index).filter((earlier) => earlier === anchor).length;
    return repeats === 0 ? anchor : `${anchor}-${repeats}`;
  });
}

const ANCHORS = new Map(PAGES.map((page) => [page, listAnchors(page)]));

/** @param target - a path from the repository root, with an optional `#anchor` */
function isResolvable(target: string): boolean {
  const [path = '', anchor] = target.split('#');
  return anchor === undefined ? existsSync(resolve(ROOT, path)) : (ANCHORS.get(path)?.includes(anchor) ?? false);
}

function listLinkTargets(page: string): string[] {
  const prose = readProse(page).replaceAll(/`[^`\n]*`/g, '');
  return (prose.match(/(?<=\]\()[^)\s]+/g) ?? [])
    .filter((link) => !/^[a-z]+:/.test(link))
    .map((link) => (link.startsWith('#') ? `${page}${link}` : join(dirname(page), link)));
}

describe('generated pages', () => {
  it.each(Object.entries(GENERATED_PAGES))('%s is up to date', async (path, render) => {
    expect(read(path), 'run `npm run docs`').toBe(await render());
  });

  it('describes every topology key once', () => {
    expect(read('docs/reference/topology.md').match(/^- Example: /gm)).toHaveLength(listKeyDocs().length);
  });
});

describe('example topologies', () => {
  it.each(PAGES.flatMap((page) => listBlocks(page, 'yaml')))('$place is valid', ({ body }) => {
    expect(findTopologyErrors(body)).toEqual([]);
  });

  it.each([
    ['an incomplete topology', 'cluster: shop\n'],
    ['an invalid value', 'services: { http: { scheduler: fastest } }\n'],
    ['an unknown top-level key', 'http: { scheduler: rr }\n'],
    ['a list that replaces a needed one', 'vrrp: { public: { vips: [10.77.1.101] } }\n'],
    ['a playbook', '- hosts: all\n'],
  ])('reports %s', (_name, yaml) => {
    expect(findTopologyErrors(yaml)).not.toEqual([]);
  });
});

it.each(PAGES)('%s has only kinds of code block that the tests know', (page) => {
  const languages = read(page).match(/(?<=^ *```)\w+/gm) ?? [];
  expect(
    languages.filter((name) => !['sh', 'console', 'yaml', 'yml', 'text', 'ts', 'json', 'mermaid'].includes(name)),
  ).toEqual([]);
});

describe('links', () => {
  it.each(PAGES)('%s links only to files and headings that exist', (page) => {
    expect(listLinkTargets(page).filter((target) => !isResolvable(target))).toEqual([]);
  });

  it('lists every page in the index', () => {
    const linked = ['README.md', 'docs/README.md', ...listLinkTargets('docs/README.md')];
    expect(PAGES.filter((page) => !linked.includes(page))).toEqual([]);
  });

  it('resolves the references to the manual in the source, playbooks and examples', () => {
    const references = globSync('{src,playbooks,inventory,vm-lab}/**', { cwd: ROOT })
      .filter((path) => statSync(resolve(ROOT, path)).isFile())
      .flatMap((path) => read(path).match(/(?<![\w/])docs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? []);
    expect(references).not.toEqual([]);
    expect(references.filter((target) => !isResolvable(target))).toEqual([]);
  });

  it.each(['docs/missing.md', 'README.md#missing'])('reports the broken target %s', (target) => {
    expect(isResolvable(target)).toBe(false);
  });
});
