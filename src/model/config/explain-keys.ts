/** Every key of the format with its documentation, found by any reasonable spelling of its path. */

import type { Field, ValueParser } from './parser/combinators.ts';
import { topology } from './schema/topology.ts';
import { suggestName } from './suggest-name.ts';

export interface KeyDoc {
  /** Where the key may stand; `*` is a name that you give. One key may stand at several places. */
  readonly paths: readonly string[];
  readonly meaning: string;
  readonly required: boolean;
  readonly expected: string;
  readonly default: string | null;
  readonly reason: string | null;
  readonly example: string;
  /** Keys one level below. */
  readonly keys: readonly string[];
}

/** All keys, in the order of the schema. */
export function listKeyDocs(): KeyDoc[] {
  const paths = new Map<Field<unknown>, string[]>();
  collectFieldPaths(topology, [], paths);
  return [...paths].map(([field, fieldPaths]) => buildKeyDoc(field, fieldPaths));
}

function collectFieldPaths(
  shape: ValueParser<unknown>,
  steps: readonly string[],
  paths: Map<Field<unknown>, string[]>,
): void {
  for (const { step, field, shape: inner } of shape.below) {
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
    expected: field.shape.expected,
    default: field.defaultText,
    reason: field.reason,
    example: field.example,
    keys: [...new Set(listChildKeys(field.shape))],
  };
}

function listChildKeys(shape: ValueParser<unknown>): string[] {
  return shape.below.flatMap(({ step, shape: inner }) => (step === '' || step === '*' ? listChildKeys(inner) : [step]));
}

/**
 * `vrrp.public.garp.count`, `vrrp.*.garp.count`, `vrrp.garp.count`, `garp.count` and `count` all find it; what is short
 * may find several.
 */
export function explainKey(key: string): { readonly found: readonly KeyDoc[]; readonly suggestion: string | null } {
  const wanted = key
    .replaceAll(/\[\d*\]/g, '')
    .split('.')
    .filter(Boolean);
  const keys = listKeyDocs();
  const exact = keys.filter(({ paths }) => paths.some((path) => matchesPath(path, wanted)));
  const found =
    exact.length > 0 ? exact : keys.filter(({ paths }) => paths.some((path) => matchesPathSuffix(path, wanted)));
  if (found.length > 0) return { found, suggestion: null };
  const names = keys.flatMap(({ paths }) =>
    paths.flatMap((path) => [stripWildcards(path), path.split('.').at(-1) ?? path]),
  );
  return { found: [], suggestion: suggestName(wanted.join('.'), new Set(names)) };
}

function stripWildcards(path: string): string {
  return path.replaceAll('.*', '');
}

function matchesPath(path: string, wanted: readonly string[]): boolean {
  const steps = path.split('.');
  if (stripWildcards(path) === wanted.join('.')) return true;
  return steps.length === wanted.length && steps.every((step, index) => step === '*' || step === wanted[index]);
}

function matchesPathSuffix(path: string, wanted: readonly string[]): boolean {
  return wanted.length > 0 && `.${stripWildcards(path)}`.endsWith(`.${wanted.join('.')}`);
}
