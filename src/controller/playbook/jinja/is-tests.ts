/** What stands behind `is`. */

import { compareVersions } from './compare-versions.ts';
import { type Filters, type Passed, passed, passedText } from './filter-arguments.ts';
import { compare, isDict, isEqual, isIn, itemOf, itemsOf, textOf, truth, Undefined } from './python-values.ts';
import { regexOf } from './regex-filters.ts';

const is = (name: string) => (value: unknown) => truth(field(value, name));

/** Of a registered result; what it does not say is no. */
function field(result: unknown, name: string): unknown {
  const value = itemOf(result, name);
  return value instanceof Undefined && !(result instanceof Undefined) ? false : value;
}

const isFailed = is('failed');
const isSkipped = is('skipped');

function matches(value: unknown, from: Passed, wrap: (pattern: string) => string): boolean {
  const isMulti = truth(passed(from, 2, 'multiline', false));
  const flags = `${truth(passed(from, 1, 'ignorecase', false)) ? 'i' : ''}${isMulti ? 'm' : ''}`;
  return regexOf(wrap(passedText(from, 0, 'pattern')), flags).test(textOf(value));
}

const SIGNS: Readonly<Record<string, (order: number) => boolean>> = {
  '==': (one) => one === 0,
  eq: (one) => one === 0,
  '=': (one) => one === 0,
  '!=': (one) => one !== 0,
  ne: (one) => one !== 0,
  '<>': (one) => one !== 0,
  '<': (one) => one < 0,
  lt: (one) => one < 0,
  '<=': (one) => one <= 0,
  le: (one) => one <= 0,
  '>': (one) => one > 0,
  gt: (one) => one > 0,
  '>=': (one) => one >= 0,
  ge: (one) => one >= 0,
};

const ordered =
  (sign: string) =>
  (value: unknown, { args }: Passed) =>
    SIGNS[sign]?.(compare(value, args[0]));
const equal = (value: unknown, { args }: Passed) => isEqual(value, args[0]);

export const TESTS: Filters = {
  defined: (value) => !(value instanceof Undefined),
  undefined: (value) => value instanceof Undefined,
  none: (value) => value === null,
  truthy: (value) => truth(value),
  falsy: (value) => !truth(value),
  true: (value) => value === true,
  false: (value) => value === false,
  string: (value) => typeof value === 'string',
  number: (value) => typeof value === 'number',
  integer: (value) => Number.isInteger(value),
  float: (value) => typeof value === 'number' && !Number.isInteger(value),
  boolean: (value) => typeof value === 'boolean',
  mapping: (value) => isDict(value),
  iterable: (value) => Array.isArray(value) || isDict(value) || typeof value === 'string',
  sequence: (value) => Array.isArray(value) || isDict(value) || typeof value === 'string',
  odd: (value) => Math.abs(Number(value)) % 2 === 1,
  even: (value) => Number(value) % 2 === 0,
  divisibleby: (value, { args }) => Number(value) % Number(args[0]) === 0,
  lower: (value) => textOf(value) === textOf(value).toLowerCase(),
  upper: (value) => textOf(value) === textOf(value).toUpperCase(),
  in: (value, { args }) => isIn(value, args[0]),
  contains: (value, { args }) => isIn(args[0], value),
  subset: (value, { args }) => itemsOf(value).every((one) => isIn(one, args[0])),
  superset: (value, { args }) => itemsOf(args[0]).every((one) => isIn(one, value)),
  any: (value) => itemsOf(value).some(truth),
  all: (value) => itemsOf(value).every(truth),
  eq: equal,
  equalto: equal,
  sameas: equal,
  '==': equal,
  ne: (value, from) => !equal(value, from),
  lt: ordered('<'),
  lessthan: ordered('<'),
  le: ordered('<='),
  gt: ordered('>'),
  greaterthan: ordered('>'),
  ge: ordered('>='),
  match: (value, from) => matches(value, from, (pattern) => `\\A(?:${pattern})`),
  search: (value, from) => matches(value, from, (pattern) => pattern),
  regex: (value, from) => matches(value, from, (pattern) => pattern),
  version(value, from) {
    const sign = SIGNS[passedText(from, 1, 'operator', '==')];
    return sign?.(compareVersions(textOf(value), passedText(from, 0, 'version'))) ?? false;
  },
  failed: isFailed,
  failure: isFailed,
  skipped: isSkipped,
  skip: isSkipped,
  changed: is('changed'),
  change: is('changed'),
  unreachable: is('unreachable'),
  reachable: (value) => !is('unreachable')(value),
  succeeded: (value) => !isFailed(value),
  success: (value) => !isFailed(value),
  successful: (value) => !isFailed(value),
  abs: (value) => textOf(value).startsWith('/'),
};
