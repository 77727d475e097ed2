/** Schema of `per_director`, which gives one director other values for some keys of an entry. */

import { type Field, named, type ValueParser } from '../parser/combinators.ts';
import { defaulted, optional } from '../parser/keys.ts';
import { type Keys, type RecordParser, record } from '../parser/record.ts';
import { name } from '../parser/scalars.ts';
import type { Raw } from '../parser/yaml-node-tree.ts';

/** The YAML values of each director, by key. */
export type RawPerDirector = readonly (readonly [
  director: string,
  values: Readonly<Record<string, Raw | undefined>>,
])[];

/** Accepts any value. `loadTopology` parses the value later, in the place of the value that it replaces. */
const replacement: ValueParser<Raw> = { expected: 'a value', json: {}, children: [], parse: (raw) => raw };

/**
 * Creates the parser of an entry that also has the key `per_director`.
 * @param differing - the keys that can have other values there
 */
export function perDirectorRecord<K extends Keys>(
  expected: string,
  example: string,
  keys: K,
  differing = Object.keys(keys).filter((key) => keys[key]?.isPerDirector),
): RecordParser<K & { readonly per_director: PerDirectorField }> {
  const field: PerDirectorField = { ...declarePerDirector(differing, example), differing };
  return record<K & { readonly per_director: PerDirectorField }>(expected, { ...keys, per_director: field });
}

type PerDirectorField = Field<RawPerDirector> & { readonly differing: readonly string[] };

function declarePerDirector(keys: readonly string[], example: string): Field<RawPerDirector> {
  const field = optional(replacement, 'the value for all directors', 'The value for this director.', '');
  const values = record('the keys that differ on this director', Object.fromEntries(keys.map((key) => [key, field])));
  return defaulted(
    named(name, { ...values, children: [] }),
    '{}',
    `Other values for single directors. Under a director's name, each key replaces the whole value of the same key. These keys can differ: ${keys.map((key) => `\`${key}\``).join(', ')}.`,
    'By default all directors have the same settings, so that a failover does not change the behaviour of the cluster.',
    example,
  );
}
