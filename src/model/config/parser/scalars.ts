/** Parsers for scalar values: strings, numbers and durations. */

import * as z from 'zod/mini';
import { DURATION_PATTERN, formatDuration, parseDuration } from '../duration.ts';
import { durationSchema, nameSchema, integer as storedInteger } from '../field-schemas.ts';
import { suggestName } from '../suggest-name.ts';
import type { RawProblem } from '../validation-problem.ts';
import { type Json, mapped, reportMismatch, type ValueParser, withSchema } from './combinators.ts';
import {
  buildAnyCasePattern,
  buildIntegerSchema,
  buildKeywordSchema,
  FALSE_WORDS,
  readBoolean,
  readInteger,
  readKeyword,
  TRUE_WORDS,
} from './spellings.ts';
import { createNodeError, describeNode, type Raw, type RawScalar } from './yaml-node-tree.ts';

/**
 * Creates a parser for a YAML scalar.
 * @param read - converts the scalar. To reject it, return undefined for a generic error message, or `{ because: reason
 * }` for a specific one.
 */
export function scalar<T>(
  expected: string,
  json: Json,
  read: (raw: RawScalar) => T | undefined | { readonly because: string },
): ValueParser<T> {
  return {
    expected,
    json,
    children: [],
    parse(raw: Raw, findings: RawProblem[]): T | undefined {
      if (raw.kind !== 'scalar' || raw.value === null) return reportMismatch(raw, expected, findings);
      const value = read(raw);
      if (value === undefined) return reportMismatch(raw, expected, findings);
      if (typeof value === 'object' && value !== null && 'because' in value) {
        findings.push(createNodeError(raw, `${describeNode(raw)} ${value.because}`, expected));
        return undefined;
      }
      return value;
    },
  };
}

const anyText = z.string();

export const HAS_REFERENCE = {
  because: 'contains a secret reference, which this key does not support; if you mean the literal text ${, write $${',
} as const;
export const NOT_A_STRING = { because: 'is not a string; put it in quotes' } as const;

/**
 * Creates a parser for a string. A number is read as it was typed, with its leading zeros.
 *
 * A literal `${` in the string must be written as `$${`, and an unescaped `${` is
 * rejected. The reason is that references such as `${env:NAME}` are expanded only in keys that hold secrets. In any
 * other key, a reference would silently be used as literal text.
 */
export function text(expected: string, pattern: RegExp = /^/): ValueParser<string> {
  const json = { type: ['string', 'number'], ...(pattern.source !== '^' && { pattern: pattern.source }) };
  const parser = scalar<string>(expected, json, (raw) => {
    if (typeof raw.value === 'boolean') return NOT_A_STRING;
    if (/(?<!\$)\$\{/.test(raw.source)) return HAS_REFERENCE;
    const value = raw.source.replaceAll('$${', '${');
    if (value.includes('\0')) return { because: 'contains a NUL byte' };
    return pattern.test(value) ? value : undefined;
  });
  return withSchema(parser, anyText);
}

/** Refuses a number without quotes, for a key where it would look like a port, as in `udp: 53`. */
export function notBareNumber(parser: ValueParser<string>): ValueParser<string> {
  return {
    ...parser,
    json: { ...parser.json, type: 'string' },
    parse(raw, findings) {
      if (raw.kind !== 'scalar' || typeof raw.value !== 'number') return parser.parse(raw, findings);
      const message = `${describeNode(raw)} is not a string; put it in quotes, or use the key \`port\` for a port`;
      findings.push(createNodeError(raw, message, parser.expected));
      return undefined;
    },
  };
}

/** Accepts a string or a number and returns its source text. Used for command arguments and sysctl values. */
export const textOrNumber = scalar<string>('a string or a number', { type: ['string', 'number', 'boolean'] }, (raw) => {
  if (typeof raw.value !== 'string') return raw.source;
  if (/(?<!\$)\$\{/.test(raw.value)) return HAS_REFERENCE;
  return raw.value.includes('\0') ? { because: 'contains a NUL byte' } : raw.value.replaceAll('$${', '${');
});

const FLAG_JSON = {
  type: ['boolean', 'string'],
  pattern: `^(${buildAnyCasePattern([...TRUE_WORDS, ...FALSE_WORDS])})$`,
};

export const flag: ValueParser<boolean> = {
  ...scalar('true or false', FLAG_JSON, readBoolean),
  schema: z.boolean(),
  choices: [true, false],
};

export const onlyTrue: ValueParser<true> = scalar(
  'true',
  buildKeywordSchema([true], TRUE_WORDS),
  (raw) => readBoolean(raw) || undefined,
);

/** @param expected - the description of the value, for a key that also takes other forms */
export function onlyFalse(expected: string): ValueParser<false> {
  return scalar<false>(expected, buildKeywordSchema([false], FALSE_WORDS), (raw) =>
    readBoolean(raw) === false ? false : undefined,
  );
}

export function integer(
  min: number,
  max: number,
  expected = `a whole number from ${min} to ${max}`,
): ValueParser<number> {
  const parser = scalar(expected, buildIntegerSchema(min, max), (raw) => readInteger(raw, min, max));
  return withSchema(parser, storedInteger(min, max));
}

/** Creates a parser that accepts only the given strings, in any letter case. */
export function oneOf<const W extends string>(...choices: readonly W[]): ValueParser<W> {
  return oneOfWithSynonyms(choices, {});
}

/** @param synonyms - maps other words to the choices; the words are accepted, but not listed in messages */
export function oneOfWithSynonyms<const W extends string>(
  choices: readonly W[],
  synonyms: Readonly<Record<string, NoInfer<W>>>,
): ValueParser<W> {
  const expected = choices.length === 1 ? `'${choices[0]}'` : `one of ${choices.join(', ')}`;
  const meanings = new Map([...choices.map((word) => [word, word] as const), ...Object.entries(synonyms)]);
  const words = [...meanings.keys()];
  return {
    expected,
    json: buildKeywordSchema(choices, words),
    schema: z.literal(choices),
    choices,
    children: [],
    parse(raw, findings) {
      if (raw.kind !== 'scalar') return reportMismatch(raw, expected, findings);
      const found = readKeyword(raw, words);
      if (found !== undefined) return meanings.get(found);
      return reportMismatch(raw, expected, findings, meanings.get(suggestName(raw.source, words) ?? '') ?? null);
    },
  };
}

export interface DurationLimits {
  readonly min: string;
  readonly max: string;
  /**
   * The resolution of the duration. The duration must be a multiple of this step, because the protocol or the kernel
   * has no finer resolution.
   */
  readonly step?: string;
}

/** Parses a duration into milliseconds. A number without a unit is rejected. */
export function duration(limits: DurationLimits = { min: '1ms', max: '30d' }): ValueParser<number> {
  const [min, max, step] = [limits.min, limits.max, limits.step ?? '1ms'].map((item) => parseDuration(item) ?? 0);
  const stepText = limits.step === undefined ? '' : ` in steps of ${limits.step}`;
  const expected = `a duration such as ${limits.step === '1s' ? '30s' : '250ms, 1s'} or 5m, from ${limits.min} to ${limits.max}${stepText}`;
  const parser = scalar<number>(expected, { type: 'string', pattern: DURATION_PATTERN.source }, (raw) => {
    if (typeof raw.value === 'number' || /^\d{1,12}$/.test(raw.source)) {
      return { because: `has no unit; write ${raw.source}s for seconds or ${raw.source}ms for milliseconds` };
    }
    const ms = parseDuration(raw.source);
    if (ms === undefined || ms < (min ?? 0) || ms > (max ?? 0) || ms % (step ?? 1) !== 0) return undefined;
    return ms;
  });
  return { ...parser, schema: durationSchema, describe: formatDuration };
}

/** Parses `60%` as 60. */
export function percentage(min: number): ValueParser<number> {
  return scalar(`a percentage such as 60%, from ${min}% to 100%`, { type: 'string', pattern: '^\\d{1,3}%$' }, (raw) => {
    const percent = Number(/^(\d{1,3})%$/.exec(raw.source)?.[1] ?? Number.NaN);
    return percent >= min && percent <= 100 ? percent : undefined;
  });
}

/** Parses `60%` as 0.6. */
export const share: ValueParser<number> = mapped(percentage(1), (percent) => percent / 100);

/** Parses the name of a host, group, VRRP instance or service. */
export const name: ValueParser<string> = withSchema(
  text('a name (letters, digits, . _ -)', /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/),
  nameSchema,
);

export const absolutePath: ValueParser<string> = text('an absolute path', /^\/[^\0]*$/);

export const line: ValueParser<string> = text('text without line breaks', /^[^\r\n\0]*$/);
export const headerName: ValueParser<string> = text('a header name', /^[A-Za-z0-9!#$%&'*+.^_`|~-]+$/);
