/** Jinja tests, as used in `value is TEST`. */

import { compareVersions } from './compare-versions.ts';
import { type CallArguments, type Filters, getArgument, getTextArgument } from './filter-arguments.ts';
import { compare, getItem, isDict, isEqual, isIn, isTruthy, toItems, toText, Undefined } from './python-values.ts';
import { compilePythonRegex } from './regex-filters.ts';

const hasResultFlag = (name: string) => (value: unknown) => isTruthy(getResultField(value, name));

/** Reads a field of a task result that was saved with `register`. A missing field counts as false. */
function getResultField(result: unknown, name: string): unknown {
  const value = getItem(result, name);
  return value instanceof Undefined && !(result instanceof Undefined) ? false : value;
}

const isFailed = hasResultFlag('failed');
const isSkipped = hasResultFlag('skipped');

function matches(value: unknown, call: CallArguments, wrap: (pattern: string) => string): boolean {
  const isMulti = isTruthy(getArgument(call, 2, 'multiline', false));
  const flags = `${isTruthy(getArgument(call, 1, 'ignorecase', false)) ? 'i' : ''}${isMulti ? 'm' : ''}`;
  return compilePythonRegex(wrap(getTextArgument(call, 0, 'pattern')), flags).test(toText(value));
}

const COMPARISONS: Readonly<Record<string, (order: number) => boolean>> = {
  '==': (item) => item === 0,
  eq: (item) => item === 0,
  '=': (item) => item === 0,
  '!=': (item) => item !== 0,
  ne: (item) => item !== 0,
  '<>': (item) => item !== 0,
  '<': (item) => item < 0,
  lt: (item) => item < 0,
  '<=': (item) => item <= 0,
  le: (item) => item <= 0,
  '>': (item) => item > 0,
  gt: (item) => item > 0,
  '>=': (item) => item >= 0,
  ge: (item) => item >= 0,
};

const compareWith =
  (sign: string) =>
  (value: unknown, { args }: CallArguments) =>
    COMPARISONS[sign]?.(compare(value, args[0]));
const equal = (value: unknown, { args }: CallArguments) => isEqual(value, args[0]);

export const TESTS: Filters = {
  defined: (value) => !(value instanceof Undefined),
  undefined: (value) => value instanceof Undefined,
  none: (value) => value === null,
  truthy: (value) => isTruthy(value),
  falsy: (value) => !isTruthy(value),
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
  lower: (value) => toText(value) === toText(value).toLowerCase(),
  upper: (value) => toText(value) === toText(value).toUpperCase(),
  in: (value, { args }) => isIn(value, args[0]),
  contains: (value, { args }) => isIn(args[0], value),
  subset: (value, { args }) => toItems(value).every((item) => isIn(item, args[0])),
  superset: (value, { args }) => toItems(args[0]).every((item) => isIn(item, value)),
  any: (value) => toItems(value).some(isTruthy),
  all: (value) => toItems(value).every(isTruthy),
  eq: equal,
  equalto: equal,
  sameas: equal,
  '==': equal,
  ne: (value, call) => !equal(value, call),
  lt: compareWith('<'),
  lessthan: compareWith('<'),
  le: compareWith('<='),
  gt: compareWith('>'),
  greaterthan: compareWith('>'),
  ge: compareWith('>='),
  match: (value, call) => matches(value, call, (pattern) => `\\A(?:${pattern})`),
  search: (value, call) => matches(value, call, (pattern) => pattern),
  regex: (value, call) => matches(value, call, (pattern) => pattern),
  version(value, call) {
    const sign = COMPARISONS[getTextArgument(call, 1, 'operator', '==')];
    return sign?.(compareVersions(toText(value), getTextArgument(call, 0, 'version'))) ?? false;
  },
  failed: isFailed,
  failure: isFailed,
  skipped: isSkipped,
  skip: isSkipped,
  changed: hasResultFlag('changed'),
  change: hasResultFlag('changed'),
  unreachable: hasResultFlag('unreachable'),
  reachable: (value) => !hasResultFlag('unreachable')(value),
  succeeded: (value) => !isFailed(value),
  success: (value) => !isFailed(value),
  successful: (value) => !isFailed(value),
  abs: (value) => toText(value).startsWith('/'),
};
