/** Documents the topology keys: lists them, looks one up by its path, and builds the JSON Schema for editors. */
import type { Field, Json, ValueParser } from './parser/combinators.ts';
import { topology } from './schema/topology.ts';

import { suggestName } from './suggest-name.ts';

export interface KeyDoc {
  /** The key paths at which this key may appear in the topology. `*` stands for a user-defined name. */
  readonly paths: readonly string[];
  readonly meaning: string;
  readonly required: boolean;
  readonly expected: string;
  readonly default: string | null;
  readonly reason: string | null;
  readonly example: string;
  /** The names of the keys that are nested directly under this key. */
  readonly keys: readonly string[];
}

/** Returns the documentation of all topology keys, in the order in which the schema defines them. */
export function listKeyDocs(): KeyDoc[] {
  return [...mapKeyPaths()].map(([field, paths]) => buildKeyDoc(field, paths));
}

export function mapKeyPaths(): Map<Field<unknown>, string[]> {
  const paths = new Map<Field<unknown>, string[]>();
  collectFieldPaths(topology, [], paths);
  return paths;
}

function collectFieldPaths(
  parser: ValueParser<unknown>,
  steps: readonly string[],
  paths: Map<Field<unknown>, string[]>,
): void {
  for (const { step, field, parser: inner } of parser.children) {
    const childSteps = step === '' ? steps : [...steps, step];
    if (field !== null) {
      const fieldPaths = paths.get(field) ?? [];
      const path = childSteps.join('.');
      paths.set(field, fieldPaths.includes(path) ? fieldPaths : [...fieldPaths, path]);
    }
    collectFieldPaths(inner, childSteps, paths);
  }
}

function buildKeyDoc(field: Field<unknown>, paths: readonly string[]): KeyDoc {
  return {
    paths,
    meaning: field.meaning,
    required: field.presence === 'required',
    expected: field.parser.expected,
    default: field.defaultText,
    reason: field.reason,
    example: field.example,
    keys: [...new Set(listChildKeys(field.parser))],
  };
}

function listChildKeys(parser: ValueParser<unknown>): string[] {
  return parser.children.flatMap(({ step, parser: inner }) =>
    step === '' || step === '*' ? listChildKeys(inner) : [step],
  );
}

/**
 * Looks up a key. `vrrp.public.garp.count`, `vrrp.*.garp.count`, `vrrp.garp.count`, `garp.count` and `count` all match
 * the same key. A partial path may match several keys.
 */
export function explainKey(key: string): { readonly found: readonly KeyDoc[]; readonly suggestion: string | null } {
  const querySegments = key
    .replaceAll(/\[\d*\]/g, '')
    .split('.')
    .filter(Boolean);
  const keys = listKeyDocs();
  const exact = keys.filter(({ paths }) => paths.some((path) => matchesPath(path, querySegments)));
  const found =
    exact.length > 0 ? exact : keys.filter(({ paths }) => paths.some((path) => matchesPathSuffix(path, querySegments)));
  if (found.length > 0) return { found, suggestion: null };
  const names = keys.flatMap(({ paths }) =>
    paths.flatMap((path) => [stripWildcards(path), path.split('.').at(-1) ?? path]),
  );
  return { found: [], suggestion: suggestName(querySegments.join('.'), new Set(names)) };
}

function stripWildcards(path: string): string {
  return path.replaceAll('.*', '');
}

function matchesPath(path: string, querySegments: readonly string[]): boolean {
  const steps = path.split('.');
  if (stripWildcards(path) === querySegments.join('.')) return true;
  return (
    steps.length === querySegments.length && steps.every((step, index) => step === '*' || step === querySegments[index])
  );
}

function matchesPathSuffix(path: string, querySegments: readonly string[]): boolean {
  return querySegments.length > 0 && `.${stripWildcards(path)}`.endsWith(`.${querySegments.join('.')}`);
}

/**
 * Returns the JSON Schema (draft 2020-12) of the topology. The schema covers only the structure, whereas `lvsctl
 * validate` also checks references and conflicting settings.
 */
export function buildTopologyJsonSchema(): Json {
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'lvsctl topology',
    description: 'One Linux Virtual Server cluster: directors, realservers, virtual addresses and services.',
    ...topology.json,
  };
}
