/**
 * Declares the keys of the topology. A *plain* key is stored as it is parsed. Its declaration ends in `storedAs` or
 * `storedIfSet`, and record.ts derives its resolution, its stored schema and its description from that.
 */

import * as z from 'zod/mini';
import { toCanonicalJson } from '../canonical-json.ts';
import { addedLater } from '../field-schemas.ts';
import type { RawProblem } from '../validation-problem.ts';
import type { Field, ValueParser } from './combinators.ts';
import type { Raw } from './yaml-node-tree.ts';

/** Where a plain key is in the configuration. */
export interface Storage<Name extends string = string, Schema extends z.ZodMiniType = z.ZodMiniType> {
  readonly name: Name;
  readonly schema: Schema;
  /** What is stored if the key has no value. If this is undefined, the field is also absent for the default value. */
  readonly unset: unknown;
}

export interface Key<T, Default = never> extends Field<T> {
  readonly storage?: Storage;
  readonly isPerDirector?: true;
  /** Lets the directors have different values under `per_director`. */
  perDirector(): this;
  /**
   * Stores the value in a field that every configuration has.
   * @param options.unset - the stored value of an omitted key that has no default; null if not given
   * @param options.schema - replaces the schema that follows from the parser
   * @param options.isAddedLater - see `addedLater`
   */
  storedAs<Name extends string, Unset = null>(
    name: Name,
    options?: { readonly unset?: Unset; readonly schema?: z.ZodMiniType; readonly isAddedLater?: true },
  ): PlainKey<T, Name, z.ZodMiniType<T extends undefined ? NoInfer<Unset> : T>>;
  /**
   * Stores the value only if it is not the default. Use this for every new key: the hash of an older topology then
   * stays the same, and an older configuration needs no migration.
   */
  storedIfSet<Name extends string>(
    name: Name,
  ): PlainKey<T, Name, z.ZodMiniOptional<z.ZodMiniType<Exclude<T, Default | undefined>>>>;
}

export interface PlainKey<T, Name extends string, Schema extends z.ZodMiniType> extends Key<T> {
  readonly storage: Storage<Name, Schema>;
}

function declareKey<T, Default>(field: Field<T>): Key<T, Default> {
  const { parser, presence, example } = field;
  const getSchema = (): z.ZodMiniType => {
    if (parser.schema === undefined) throw new Error(`schema bug: the parser of '${example}' has no stored schema`);
    return parser.schema;
  };
  return {
    ...field,
    perDirector() {
      return { ...this, isPerDirector: true };
    },
    storedAs(name, { unset = null, schema, isAddedLater } = {}) {
      const isNullable = unset === null && presence === 'optional' && field.fallback() === undefined;
      schema ??= isNullable ? z.nullable(getSchema()) : getSchema();
      return { ...this, storage: { name, schema: isAddedLater ? addedLater(schema) : schema, unset } } as never;
    },
    storedIfSet(name) {
      const others = parser.choices?.filter((choice) => choice !== field.fallback());
      const schema = z.optional(others === undefined ? getSchema() : z.literal(others));
      return { ...this, storage: { name, schema, unset: undefined } } as never;
    },
  };
}

/**
 * Declares a required key.
 * @param placeholder - the value to use if the key is missing or invalid, so that the rest of the mapping can still be
 * validated
 */
export function required<T>(parser: ValueParser<T>, meaning: string, example: string, placeholder?: T): Key<T> {
  const fallback = (): T | undefined => placeholder;
  return declareKey({ parser, meaning, presence: 'required', defaultText: null, reason: null, example, fallback });
}

/** Declares an optional key with a default value. The default is given as YAML text and is parsed like user input. */
export function defaulted<T, Yaml extends string>(
  parser: ValueParser<T>,
  yaml: Yaml,
  meaning: string,
  reason: string,
  example: string,
): Key<T, Yaml extends `${infer Flag extends boolean}` ? Flag : Yaml> {
  const findings: RawProblem[] = [];
  const value = parser.parse(readDefault(yaml), findings);
  if (value === undefined || findings.length > 0)
    throw new Error(`schema bug: the default '${yaml}' is not valid for its own key`);
  return declareKey({
    parser,
    meaning,
    presence: 'optional',
    defaultText: yaml,
    reason,
    example,
    fallback: () => value,
  });
}

/** Declares an optional key without a fixed default value. `defaultText` says what happens if the key is omitted. */
export function optional<T>(
  parser: ValueParser<T>,
  defaultText: string,
  meaning: string,
  example: string,
  reason: string | null = null,
): Key<T | undefined> {
  const fallback = (): undefined => undefined;
  return declareKey<T | undefined, never>({
    parser,
    meaning,
    presence: 'optional',
    defaultText,
    reason,
    example,
    fallback,
  });
}

/** A default is `{}`, a plain scalar or a list of those. The agent also loads the keys, and has no YAML parser. */
function readDefault(yaml: string): Raw {
  const place = { path: '', position: { line: 1, column: 1 }, keyPosition: null };
  if (yaml === '{}') return { ...place, kind: 'map', entries: new Map() };
  if (yaml.startsWith('[')) return { ...place, kind: 'list', items: (yaml.match(/[^[\], ]+/g) ?? []).map(readDefault) };
  return { ...place, kind: 'scalar', value: /^(\d+|true|false)$/.test(yaml) ? JSON.parse(yaml) : yaml, source: yaml };
}

/** Whether a parsed value is the one that the key has if it is omitted. */
export function isDefault(field: Field<unknown>, value: unknown): boolean {
  const fallback = field.fallback();
  if (value === undefined || value === fallback) return true;
  return typeof fallback === 'object' && toCanonicalJson(value) === toCanonicalJson(fallback);
}
