/**
 * Parser combinators that define the values of the topology. A parser reports every error with its position, describes
 * the expected value, and has its JSON Schema. keys.ts adds the mappings with fixed keys.
 *
 * zod does not parse the topology, because its unions report only one unspecific error and its errors have no line numbers.
 */

import * as z from 'zod/mini';
import { nonEmptyList } from '../field-schemas.ts';
import { createErrorAt, hasTooManyErrors, type RawProblem } from '../validation-problem.ts';
import { createNodeError, describeNode, type Raw, type RawMap } from './yaml-node-tree.ts';

export type Json = Readonly<Record<string, unknown>>;

export interface ValueParser<out T> {
  /** A description of the valid values. It completes the phrase "expected …" in error messages. */
  readonly expected: string;
  readonly json: Json;
  /** The schema with which the agent validates the parsed value. Only the parser of a plain key needs it. */
  readonly schema?: z.ZodMiniType | undefined;
  /** All values, if the parser accepts only a few. */
  readonly choices?: readonly (string | boolean)[];
  /** Converts a stored value back to the form that it has in the topology, if that is another one. */
  describe?(value: unknown): unknown;
  /**
   * The parsers of the values nested in this YAML value. `step` is the part that a nested value adds to the key path:
   * its key, `*` for any user-defined key, or '' for a list item or an alternative form of the same value.
   */
  readonly children: readonly {
    readonly step: string;
    readonly field: Field<unknown> | null;
    readonly parser: ValueParser<unknown>;
  }[];
  /** Parses a YAML value. If the value is invalid, adds an error to `findings` and returns undefined. */
  parse(raw: Raw, findings: RawProblem[]): T | undefined;
}

export type Parsed<S> = S extends ValueParser<infer T> ? T : never;

/** A key of a mapping, with the documentation that `lvsctl explain` prints. */
export interface Field<out T> {
  readonly parser: ValueParser<T>;
  readonly meaning: string;
  readonly presence: 'required' | 'optional';
  /** The default value as YAML, or a description if the default depends on other keys. Null for a required key. */
  readonly defaultText: string | null;
  /** The rationale for the default. */
  readonly reason: string | null;
  readonly example: string;
  /**
   * Returns the value to use if this key is missing or invalid: the default value, or the placeholder of a required
   * key. Returns undefined if there is neither.
   */
  readonly fallback: () => T | undefined;
}

/** The error does not name the key, because YAML reads `{ pass:1111 }` and `{ pass: ab,cd }` as keys without a value. */
export function findKeyWithoutValue(parent: RawMap, child: Raw): RawProblem | undefined {
  if (child.position !== child.keyPosition) return undefined;
  const message = 'this entry has no value; write a space after the colon, and put a value with a comma in quotes';
  return createErrorAt(child.position, message, parent.path);
}

export function withSchema<T>(parser: ValueParser<T>, schema: z.ZodMiniType): ValueParser<T> {
  return { ...parser, schema };
}

/** Reports that the value is not of the expected form. */
export function reportMismatch(
  raw: Raw,
  expected: string,
  findings: RawProblem[],
  suggestion: string | null = null,
): undefined {
  const hint = raw.kind === 'scalar' ? { words: [raw.source] } : { isShape: true };
  findings.push({ ...createNodeError(raw, `${describeNode(raw)} is not valid here`, expected, suggestion), hint });
}

/** Reports that the value is not the mapping or the list that is expected. */
export function reportShape(raw: Raw, expected: string, findings: RawProblem[]): undefined {
  findings.push({
    ...createNodeError(raw, `${describeNode(raw)} is not valid here`, expected),
    hint: { isShape: true },
  });
}

/**
 * Creates a parser for a mapping with user-defined keys. The entries keep their order. Invalid entries are reported and
 * skipped.
 */
export function named<T>(
  name: ValueParser<string>,
  item: ValueParser<T>,
  minCount = 0,
): ValueParser<readonly (readonly [string, T])[]> {
  const expected = `a mapping in which each key is ${name.expected} and each value is ${item.expected}`;
  return {
    expected,
    json: {
      type: 'object',
      propertyNames: name.json,
      additionalProperties: item.json,
      ...(minCount > 0 ? { minProperties: minCount } : {}),
    },
    children: [{ step: '*', field: null, parser: item }],
    parse(raw, findings) {
      if (raw.kind !== 'map') return reportShape(raw, expected, findings);
      if (raw.entries.size < minCount) findings.push(createNodeError(raw, 'the mapping is empty', expected));
      return [...raw.entries].flatMap(([key, child]): (readonly [string, T])[] => {
        if (hasTooManyErrors(findings)) return [];
        const error = findKeyWithoutValue(raw, child);
        if (error !== undefined) {
          findings.push(error);
          return [];
        }
        const position = child.keyPosition ?? child.position;
        const parsedName = name.parse(
          { ...child, kind: 'scalar', position, value: key, source: key, isKey: true },
          findings,
        );
        const value = item.parse(child, findings);
        return parsedName === undefined || value === undefined ? [] : [[parsedName, value]];
      });
    },
  };
}

/** Creates a parser for a list, which may also be written as its only item. Invalid items are reported and skipped. */
export function list<T>(item: ValueParser<T>, minCount = 0): ValueParser<readonly T[]> {
  const items = strictList(item, minCount);
  return {
    ...items,
    json: { anyOf: [items.json, item.json] },
    parse(raw, findings) {
      if (raw.kind === 'list' || (raw.kind === 'scalar' && raw.value === null)) return items.parse(raw, findings);
      const value = item.parse(raw, findings);
      return value === undefined ? undefined : [value];
    },
  };
}

/** Creates a parser for a list in a place where a single value has another meaning. */
export function strictList<T>(item: ValueParser<T>, minCount = 0): ValueParser<readonly T[]> {
  const expected = `a list in which each item is ${item.expected}`;
  return {
    expected,
    json: { type: 'array', items: item.json, ...(minCount > 0 ? { minItems: minCount } : {}) },
    schema: item.schema && (minCount > 0 ? nonEmptyList(item.schema) : z.array(item.schema)),
    describe: (values: readonly unknown[]) => values.map((value) => item.describe?.(value) ?? value),
    children: [{ step: '', field: null, parser: item }],
    parse(raw, findings) {
      if (raw.kind !== 'list') return reportShape(raw, expected, findings);
      if (raw.items.length < minCount) findings.push(createNodeError(raw, 'the list is empty', expected));
      const values = raw.items.map((child) => (hasTooManyErrors(findings) ? undefined : item.parse(child, findings)));
      return values.filter((value) => value !== undefined);
    },
  };
}

/**
 * Creates a parser for a value that can be written in several forms. The YAML node type (scalar, list or mapping)
 * selects one of `parsers`, so that an error message is about the form that the user wrote.
 */
export function alternatives<T>(
  expected: string,
  parsers: Readonly<Partial<Record<Raw['kind'], ValueParser<T>>>>,
): ValueParser<T> {
  const variants = Object.values(parsers);
  return {
    expected,
    json: { anyOf: variants.map((parser) => parser.json) },
    children: variants.map((parser) => ({ step: '', field: null, parser })),
    parse(raw, findings) {
      const parser = parsers[raw.kind];
      if (parser === undefined || (raw.kind === 'scalar' && raw.value === null))
        return reportShape(raw, expected, findings);
      const before = findings.length;
      const value = parser.parse(raw, findings);
      const error = findings[before];
      const mapping = parsers.map?.expected ?? '';
      // Without a suggestion, an invalid scalar may have been meant as the mapping.
      if (error?.hint?.words && raw.kind === 'scalar' && error.suggestion === null && mapping.startsWith('{')) {
        const forms = error.expected?.includes('{') ? error.expected : `${error.expected}, or ${mapping}`;
        findings[before] = { ...error, expected: forms, hint: { ...error.hint, isShape: true } };
      }
      return value;
    },
  };
}

/** Creates a parser that runs `parser` and then applies `transform` to the parsed value. */
export function mapped<T, U>(parser: ValueParser<T>, transform: (value: T) => U): ValueParser<U> {
  const { expected, json, children } = parser;
  return {
    expected,
    json,
    children,
    parse(raw, findings) {
      const value = parser.parse(raw, findings);
      return value === undefined ? undefined : transform(value);
    },
  };
}

/** Creates a parser for a list that may also be written as a single value: `X` means `[X]`. */
export function oneOrMore<T>(item: ValueParser<T>): ValueParser<readonly T[]> {
  const single = mapped(item, (value): readonly T[] => [value]);
  const items = strictList(item, 1);
  const forms = alternatives(`${item.expected}, or a list of such values`, {
    scalar: single,
    map: single,
    list: items,
  });
  return { ...forms, schema: items.schema };
}

/** Accepts any mapping and returns it unparsed, for entries that are parsed later in another place. */
export function deferredMapping(expected: string): ValueParser<RawMap> {
  return {
    expected,
    json: { type: 'object' },
    children: [],
    parse: (raw, findings) => (raw.kind === 'map' ? raw : reportShape(raw, expected, findings)),
  };
}
