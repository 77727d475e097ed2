/** Python semantics for template values: truthiness, equality, ordering, indexing and conversion to text. */
import {
  createDict,
  type Dict,
  ExactNumber,
  formatFloat,
  getDictKeys,
} from '../../../model/config/parser/ansible-values.ts';
import { TemplateError } from './template-error.ts';
import { checkTextLength, joinText, replaceMatches, spendCharacters, spendItems, spendSteps } from './work-limits.ts';

/**
 * Represents a missing variable or key in a template. Using this value is an error, except with `default` and `is
 * defined`.
 */
export class Undefined {
  readonly name: string;
  /**
   * True if this value is the result of an inline `if` that has a false condition and no `else`. Such a value prints as
   * an empty string and counts as false.
   */
  readonly isBlank: boolean;

  constructor(name: string, isBlank = false) {
    this.name = name;
    this.isBlank = isBlank;
  }
}

/** A mapping whose values are computed on access. Used for `hostvars`. */
export interface LazyDict {
  readonly lazyKeys: () => readonly string[];
  readonly lazyGet: (key: string) => unknown;
}

export function isDict(value: unknown): value is Dict {
  if (typeof value !== 'object' || value === null) return false;
  return !(Array.isArray(value) || value instanceof Undefined || value instanceof ExactNumber);
}

function isLazy(value: unknown): value is LazyDict {
  return isDict(value) && typeof value['lazyGet'] === 'function';
}

/** Like Python, this function counts true and false as numbers. */
export function isNumeric(value: unknown): value is number | boolean | ExactNumber {
  return typeof value === 'number' || typeof value === 'boolean' || value instanceof ExactNumber;
}

/** A tuple is a list that prints with parentheses. */
class Tuple extends Array<unknown> {
  static override get [Symbol.species](): ArrayConstructor {
    return Array;
  }
}

export function createTuple(items: readonly unknown[]): unknown[] {
  spendSteps(12 + items.length / 4);
  const tuple = new Tuple(items.length);
  for (const [at, item] of items.entries()) tuple[at] = item;
  return tuple;
}

export function isTuple(value: unknown): value is unknown[] {
  return value instanceof Tuple;
}

/**
 * Returns the value unchanged if it is defined.
 * @throws TemplateError if the value is undefined
 */
export function requireDefined(value: unknown): unknown {
  if (value instanceof Undefined) throw new TemplateError(`${value.name} is not defined`);
  return value;
}

export function isBlank(value: unknown): boolean {
  return value instanceof Undefined && value.isBlank;
}

export function isTruthy(value: unknown): boolean {
  if (isBlank(value)) return false;
  requireDefined(value);
  if (Array.isArray(value)) return value.length > 0;
  if (isNumeric(value)) return Number(value) !== 0;
  return isDict(value) ? toItems(value).length > 0 : Boolean(value);
}

/** Converts a value to the text that `{{ }}` prints. As in Ansible, None prints as an empty string. */
export function toText(value: unknown): string {
  return value === null ? '' : toStr(value);
}

/** Converts a value to text like Python's `str()`, which filters and `~` use. */
export function toStr(value: unknown): string {
  return typeof value === 'string' ? value : isBlank(value) ? '' : repr(value);
}

/** Converts a value to text like Python's `repr()`. This form is used for the items of lists and mappings. */
export function repr(value: unknown): string {
  requireDefined(value);
  spendSteps(1);
  if (value === null) return 'None';
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  if (typeof value === 'string') return quoteString(value);
  if (typeof value === 'number' && !Number.isSafeInteger(value)) return formatFloat(value);
  if (isTuple(value)) return `(${joinText(value.map(repr), ', ')}${value.length === 1 ? ',' : ''})`;
  if (Array.isArray(value)) return `[${joinText(value.map(repr), ', ')}]`;
  if (!isDict(value)) return String(value);
  const pairs = getEntries(value).map(([key, item]) => `${repr(key)}: ${repr(item)}`);
  return `{${joinText(pairs, ', ')}}`;
}

export function describeValue(value: unknown): string {
  const text = repr(value);
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

const STRING_ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\n': '\\n', '\t': '\\t', '\r': '\\r' };

function quoteString(text: string): string {
  spendCharacters(text.length);
  const mark = text.includes("'") && !text.includes('"') ? '"' : "'";
  const escaped = replaceMatches(text, /[\\'\p{Cc}\u00a0]/gu, (character) => {
    if (character === "'") return mark === "'" ? "\\'" : character;
    return STRING_ESCAPES[character] ?? `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
  return `${mark}${escaped}${mark}`;
}

export function getEntries(value: Dict): [unknown, unknown][] {
  const keys = toItems(value);
  spendSteps(keys.length * 2);
  return keys.map((key) => [key, getItem(value, key)]);
}

export function requireEntries(value: unknown): [unknown, unknown][] {
  if (!isDict(value)) throw new TemplateError(`${describeValue(value)} is not a mapping`);
  return getEntries(value);
}

/** Returns the items that iteration yields: list items, the characters of a string, or the keys of a mapping. */
export function toItems(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  if (typeof value === 'string') {
    spendItems(value.length);
    return [...value];
  }
  if (!isDict(value)) throw new TemplateError(`${describeValue(value)} is not a list`);
  const keys = isLazy(value) ? value.lazyKeys() : getDictKeys(value);
  spendItems(keys.length);
  return keys;
}

/**
 * Returns a copy of the value that can be stored and printed: it has only lists, mappings and scalars, and its size is
 * within the limits even if it contains the same list many times.
 * @param omit - a mapping loses the keys that have this value
 * @throws TemplateError if any part of the value is undefined
 */
export function toPlainData(value: unknown, omit?: string): unknown {
  let size = 0;
  const copy = (item: unknown): unknown => {
    spendSteps(2);
    size += typeof item === 'string' ? item.length : 8;
    checkTextLength(size);
    if (Array.isArray(item)) return item.map(copy);
    if (!isDict(item)) return isBlank(item) ? '' : requireDefined(item);
    return createDict(getEntries(item).flatMap(([key, part]) => (part === omit ? [] : [[key, copy(part)] as const])));
  };
  return copy(value);
}

export function isEqual(left: unknown, right: unknown): boolean {
  spendSteps(typeof left === 'string' ? 1 + left.length / 256 : 1);
  if (requireDefined(left) === requireDefined(right)) return true;
  if (Array.isArray(left) && Array.isArray(right)) {
    return left.length === right.length && left.every((item, index) => isEqual(item, right[index]));
  }
  if (isDict(left) && isDict(right)) {
    const entries = getEntries(left);
    return (
      entries.length === toItems(right).length &&
      entries.every(([key, item]) => isIn(key, right) && isEqual(item, getItem(right, key)))
    );
  }
  return isNumeric(left) && isNumeric(right) && compare(left, right) === 0;
}

/** Python's `in` operator: tests for a list item, a mapping key or a substring. */
export function isIn(item: unknown, container: unknown): boolean {
  if (typeof container === 'string') {
    spendSteps(container.length / 256);
    return container.includes(toStr(item));
  }
  if (typeof item !== 'string') return toItems(container).some((candidate) => isEqual(candidate, item));
  const items = toItems(container);
  spendSteps(items.length / 64);
  return items.includes(item);
}

/**
 * Compares two strings, two numbers or two lists. Lists are compared item by item. Returns a negative number if `left`
 * sorts first, zero if both are equal, and a positive number otherwise.
 */
export function compare(left: unknown, right: unknown): number {
  spendSteps(1);
  if (isNumeric(left) && isNumeric(right)) return comparePrimitives(unwrapNumber(left), unwrapNumber(right));
  if (typeof left === 'string' && typeof right === 'string') return comparePrimitives(left, right);
  if (Array.isArray(left) && Array.isArray(right)) {
    const at = left.findIndex((candidate, index) => index >= right.length || !isEqual(candidate, right[index]));
    if (at === -1) return left.length - right.length;
    return at >= right.length ? 1 : compare(left[at], right[at]);
  }
  throw new TemplateError(`cannot compare ${describeValue(left)} with ${describeValue(right)}`);
}

function comparePrimitives<Value extends string | number | bigint>(left: Value, right: Value): number {
  return left < right ? -1 : left > right ? 1 : Number.isNaN(left) || Number.isNaN(right) ? Number.NaN : 0;
}

export function unwrapNumber(value: number | boolean | ExactNumber): number | bigint {
  return value instanceof ExactNumber ? value.value : Number(value);
}

/**
 * Returns the item of a mapping, list or string at the given key or index. Returns {@link Undefined} if the key or
 * index does not exist.
 */
export function getItem(value: unknown, key: unknown): unknown {
  // Indexing an undefined value yields undefined, so that `a.b.c | default(…)` works as in Ansible.
  if (value instanceof Undefined) return value;
  const name = String(requireDefined(key));
  if (Array.isArray(value) || typeof value === 'string') {
    const item = /^-?\d+$/.test(name) ? toItems(value).at(Number(name)) : undefined;
    return item === undefined ? new Undefined(`item ${repr(key)}`) : item;
  }
  const item = isLazy(value) ? value.lazyGet(name) : getOwn(value, name);
  return item === undefined ? new Undefined(`'${name}'`) : item;
}

function getOwn(value: unknown, name: string): unknown {
  return isDict(value) && Object.hasOwn(value, name) ? value[name] : undefined;
}
