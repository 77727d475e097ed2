/** Parses the mappings with fixed keys, and converts their plain keys to the stored configuration and back. */

import * as z from 'zod/mini';
import type { Infer } from '../field-schemas.ts';
import { suggestName } from '../suggest-name.ts';
import { createErrorAt, hasTooManyErrors, type RawProblem } from '../validation-problem.ts';
import {
  alternatives,
  type Field,
  findKeyWithoutValue,
  type Json,
  mapped,
  reportShape,
  type ValueParser,
} from './combinators.ts';
import { isDefault, type Key, type Storage } from './keys.ts';
import type { Raw, RawMap } from './yaml-node-tree.ts';

export type Keys = Readonly<Record<string, Field<unknown> & Pick<Key<unknown>, 'storage' | 'isPerDirector'>>>;
export type ParsedRecord<K extends Keys> = { readonly [Name in keyof K]: K[Name] extends Field<infer T> ? T : never };

/** The zod shape of the plain keys, under their stored names. */
type PlainShape<K extends Keys> = {
  [Plain in Extract<K[keyof K], { storage: Storage }> as Plain['storage']['name']]: Plain['storage']['schema'];
};
export type Stored<Shape extends z.core.$ZodShape> = Infer<z.ZodMiniObject<Shape>>;

export interface RecordParser<K extends Keys, Shape extends z.core.$ZodShape = PlainShape<K>>
  extends ValueParser<ParsedRecord<K>> {
  readonly keys: K;
  /** The schemas of the fields that `store` returns. */
  readonly shape: Shape;
  store(values: ParsedRecord<K>): Stored<Shape>;
  /** Gives the stored fields of the plain keys their names and forms in the topology. Other fields stay as they are. */
  describe(stored: object): object;
}

/**
 * Creates a parser for a mapping with fixed keys. An optional key with an invalid value gets its default value, so that
 * parsing can continue.
 * @param ignored - matches the other keys that are allowed
 */
export function record<K extends Keys>(expected: string, keys: K, ignored?: RegExp): RecordParser<K> {
  const known = Object.entries(keys);
  const children = known.map(([step, field]) => ({ step, field, parser: field.parser }));
  const json = { ...buildRecordSchema(keys), ...(ignored && { patternProperties: { [ignored.source]: {} } }) };
  return { expected, json, children, parse, keys, ...derivePlainKeys(keys) };

  function parse(raw: Raw, findings: RawProblem[]): ParsedRecord<K> | undefined {
    if (raw.kind !== 'map') return reportShape(raw, expected, findings);
    const misspelt = new Set<string | null>();
    for (const [key, child] of raw.entries) {
      if (hasTooManyErrors(findings)) return undefined;
      if (Object.hasOwn(keys, key) || ignored?.test(key)) continue;
      const error = createUnknownKeyError(raw, key, child, keys);
      findings.push(error);
      misspelt.add(error.suggestion);
    }
    const values = known.map(([key, field]) => {
      // The error about a misspelt key is enough; the right key is not also reported as missing.
      const isReported = misspelt.has(key) && !raw.entries.has(key);
      return [key, isReported ? field.fallback() : parseField(raw, key, field, findings)] as const;
    });
    const usable = values.every(([key, value]) => value !== undefined || keys[key]?.presence !== 'required');
    return usable ? (Object.fromEntries(values) as ParsedRecord<K>) : undefined;
  }
}

export function derivePlainKeys<K extends Keys>(keys: K): Pick<RecordParser<K>, 'shape' | 'store' | 'describe'> {
  const plain = Object.entries(keys).flatMap(([key, field]) => (field.storage ? { key, field, ...field.storage } : []));
  const byStoredName = new Map(plain.map((found) => [found.name, found]));
  return {
    shape: Object.fromEntries(plain.map(({ name, schema }) => [name, schema])) as PlainShape<K>,
    store(values) {
      const stored: Record<string, unknown> = {};
      for (const { key, field, name, unset } of plain)
        if (unset !== undefined || !isDefault(field, values[key])) stored[name] = values[key] ?? unset;
      return stored as Stored<PlainShape<K>>;
    },
    describe(stored) {
      const described = Object.entries(stored).map(([name, value]) => {
        const found = byStoredName.get(name);
        if (found === undefined || value === undefined) return [name, value];
        return [found.key, value === found.unset ? null : (found.field.parser.describe?.(value) ?? value)];
      });
      return Object.fromEntries(described);
    },
  };
}

/** Adds the stored fields of the keys that are not plain, and the code that computes them. */
export function withLogic<K extends Keys, Shape extends z.core.$ZodShape, Own extends z.core.$ZodShape>(
  parser: RecordParser<K, Shape>,
  shape: Own,
  compute: (values: ParsedRecord<K>) => NoInfer<Stored<Own>>,
): RecordParser<K, Shape & Own> {
  return {
    ...parser,
    shape: { ...parser.shape, ...shape },
    store: (values) => Object.assign(parser.store(values) as object, compute(values)) as Stored<Shape & Own>,
  };
}

/** Makes the parser return the stored form at once, so that the whole mapping can be the value of a plain key. */
export function asStored<K extends Keys, Shape extends z.core.$ZodShape>(
  parser: RecordParser<K, Shape>,
): ValueParser<Stored<Shape>> & { readonly keys: K; readonly schema: z.ZodMiniObject<Shape> } {
  const { keys, shape, store, describe } = parser;
  return { ...mapped(parser, store), keys, schema: z.object(shape), describe };
}

/** Returns the values of a mapping in which only the `given` keys are set. */
export function withDefaults<K extends Keys>(keys: K, given: Partial<ParsedRecord<K>>): ParsedRecord<K> {
  const values = Object.entries(keys).map(([key, field]) => [key, given[key] ?? field.fallback()]);
  return Object.fromEntries(values);
}

/** Returns `base` with the values of the keys that `changes` sets. */
export function overlay<Values extends object>(
  keys: Keys,
  base: Values,
  changes: Readonly<Record<string, unknown>>,
): Values {
  const changed = Object.entries(keys).filter(([key, field]) => !isDefault(field, changes[key]));
  return { ...base, ...Object.fromEntries(changed.map(([key]) => [key, changes[key]])) };
}

/** Returns the keys of `keys` with another parser, such as one that accepts more forms. */
export function parsedBy<K extends Keys>(keys: RecordParser<K>, parser: ValueParser<ParsedRecord<K>>): RecordParser<K> {
  const { expected, json, children, parse } = parser;
  return { ...keys, expected, json, children, parse };
}

/** Also accepts a scalar, as the value of the mapping's first key: `web1` means `{ name: web1 }`. */
export function withShortForm<K extends Keys>(expected: string, parser: RecordParser<K>): RecordParser<K> {
  const [{ step, parser: first }] = parser.children as [ValueParser<unknown>['children'][number]];
  const scalar = mapped(first, (value) => withDefaults(parser.keys, { [step]: value } as Partial<ParsedRecord<K>>));
  return parsedBy(parser, alternatives(expected, { scalar, map: parser }));
}

/** Makes an optional key of a mapping required, except in the mappings for which `isOptional` returns true. */
export function requiredUnless<K extends Keys>(
  parser: RecordParser<K>,
  key: keyof K & string,
  isOptional: (value: ParsedRecord<K>) => boolean,
  getAlternative: (value: ParsedRecord<K>) => string | null,
): RecordParser<K> {
  return {
    ...parser,
    parse(raw, findings) {
      const value = parser.parse(raw, findings);
      if (raw.kind !== 'map') return value;
      if (raw.entries.has(key)) return value?.[key] === undefined ? undefined : value;
      if (value !== undefined && isOptional(value)) return value;
      const error = createMissingKeyError(raw, key, parser.keys[key] as Field<unknown>);
      const alternative = value === undefined ? null : getAlternative(value);
      findings.push(alternative === null ? error : { ...error, expected: `${error.expected}; or ${alternative}` });
      return undefined;
    },
  };
}

function parseField(parent: RawMap, key: string, field: Field<unknown>, findings: RawProblem[]): unknown {
  const child = parent.entries.get(key);
  if (child === undefined) {
    if (field.presence === 'required') findings.push(createMissingKeyError(parent, key, field));
    return field.fallback();
  }
  const before = findings.length;
  const value = field.parser.parse(child, findings);
  for (const finding of findings.splice(before))
    findings.push(
      finding.hint?.isShape ? { ...finding, hint: { example: `${key}: ${field.example}`, ...finding.hint } } : finding,
    );
  return value ?? field.fallback();
}

function buildRecordSchema(fields: Keys): Json {
  const properties = Object.fromEntries(
    Object.entries(fields).map(([key, field]) => [key, { description: describeField(field), ...field.parser.json }]),
  );
  const needed = Object.keys(fields).filter((key) => fields[key]?.presence === 'required');
  return {
    type: 'object',
    properties,
    additionalProperties: false,
    ...(needed.length > 0 ? { required: needed } : {}),
  };
}

function describeField(field: Field<unknown>): string {
  return field.defaultText === null ? field.meaning : `${field.meaning} Default: ${field.defaultText}.`;
}

function createUnknownKeyError(parent: RawMap, key: string, child: Raw, fields: Keys): RawProblem {
  const names = Object.keys(fields);
  const expected = names.length === 1 ? `${names[0]}` : `one of ${names.join(', ')}`;
  const error =
    findKeyWithoutValue(parent, child) ??
    createErrorAt(child.keyPosition ?? child.position, `unknown key '${key}'`, child.path);
  return { ...error, expected, suggestion: suggestName(key, names), hint: { words: [key], knownKeys: names } };
}

function createMissingKeyError(parent: Raw, key: string, field: Field<unknown>): RawProblem {
  const path = parent.path === '' ? key : `${parent.path}.${key}`;
  return {
    ...(parent.keyPosition ?? parent.position),
    path,
    message: `required key '${key}' is missing`,
    expected: field.parser.expected,
    suggestion: null,
    severity: 'error',
  };
}
