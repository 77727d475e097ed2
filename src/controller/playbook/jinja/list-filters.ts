/** Filters of lists and numbers. */

import { type Filters, type Passed, passed } from './filter-arguments.ts';
import { compare, isEqual, isIn, itemOf, itemsOf, repr, textOf, truth, Undefined } from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const LIST_FILTERS: Filters = {
  list: itemsOf,
  length: (value) => itemsOf(value).length,
  count: (value) => itemsOf(value).length,
  first: (value) => itemsOf(value)[0] ?? new Undefined('the first item of nothing'),
  last: (value) => itemsOf(value).at(-1) ?? new Undefined('the last item of nothing'),
  min: (value, from) => sorted(value, from)[0] ?? new Undefined('the least of nothing'),
  max: (value, from) => sorted(value, from).at(-1) ?? new Undefined('the greatest of nothing'),
  sum: (value, from) => itemsOf(value).reduce<number>((sum, one) => sum + Number(keyOf(one, from, 0)), 0),
  sort: (value, from) => {
    const items = sorted(value, { args: [], named: from.named }, passed(from, 1, 'case_sensitive', false));
    return truth(passed(from, 0, 'reverse', false)) ? items.toReversed() : items;
  },
  reverse: (value) => (typeof value === 'string' ? [...value].reverse().join('') : itemsOf(value).toReversed()),
  unique: (value) => distinct(itemsOf(value)),
  union: (value, { args }) => distinct([...itemsOf(value), ...itemsOf(args[0])]),
  intersect: (value, { args }) => distinct(itemsOf(value)).filter((one) => isIn(one, itemsOf(args[0]))),
  difference: (value, { args }) => distinct(itemsOf(value)).filter((one) => !isIn(one, itemsOf(args[0]))),
  symmetric_difference: (value, { args }) => {
    const [left, right] = [itemsOf(value), itemsOf(args[0])];
    return distinct([...left.filter((one) => !isIn(one, right)), ...right.filter((one) => !isIn(one, left))]);
  },
  flatten: (value, from) => itemsOf(value).flat(Number(passed(from, 0, 'levels', Number.POSITIVE_INFINITY))),
  zip: (value, { args }) => {
    const lists = [itemsOf(value), ...args.map(itemsOf)];
    return Array.from({ length: Math.min(...lists.map((one) => one.length)) }, (_one, at) =>
      lists.map((list) => list[at]),
    );
  },
  batch: (value, from) => {
    const size = Math.max(1, Number(passed(from, 0, 'linecount', 1)));
    const items = itemsOf(value);
    return Array.from({ length: Math.ceil(items.length / size) }, (_one, at) =>
      items.slice(at * size, (at + 1) * size),
    );
  },
  groupby: (value, from) => {
    const key = textOf(passed(from, 0, 'attribute'));
    const groups = Map.groupBy(itemsOf(value), (one) => attribute(one, key));
    return [...groups].sort(([left], [right]) => compare(left, right));
  },
  product: (value, { args }) =>
    args.reduce<unknown[][]>(
      (rows, list) => rows.flatMap((row) => itemsOf(list).map((one) => [...row, one])),
      itemsOf(value).map((one) => [one]),
    ),
  abs: (value) => Math.abs(Number(value)),
  round: (value, from) => {
    const [factor, method] = [10 ** Number(passed(from, 0, 'precision', 0)), passed(from, 1, 'method', 'common')];
    const shifted = Number(value) * factor;
    const whole =
      method === 'ceil' ? Math.ceil(shifted) : method === 'floor' ? Math.floor(shifted) : Math.round(shifted);
    return whole / factor;
  },
  int: (value, from) => {
    const base = Number(passed(from, 1, 'base', 10));
    const text = typeof value === 'boolean' ? String(Number(value)) : textOf(value).trim();
    const number = base === 10 ? Number(text === '' ? Number.NaN : text) : Number.parseInt(text, base);
    return Number.isFinite(number) ? Math.trunc(number) : passed(from, 0, 'default', 0);
  },
  float: (value, from) => {
    const text = textOf(value).trim();
    return text === '' || Number.isNaN(Number(text)) ? passed(from, 0, 'default', 0) : Number(text);
  },
};

function distinct(items: readonly unknown[]): unknown[] {
  // Texts and numbers, which most are, are compared all at once.
  if (items.every((one) => typeof one === 'string')) return [...new Set(items)];
  return items.filter((one, at) => items.findIndex((other) => isEqual(one, other)) === at);
}

function sorted(value: unknown, from: Passed, isCaseSensitive: unknown = true): unknown[] {
  const plain = (one: unknown) => (typeof one === 'string' && !truth(isCaseSensitive) ? one.toLowerCase() : one);
  const keyed = itemsOf(value).map((one) => ({ one, key: plain(keyOf(one, from, 1)) }));
  return keyed.sort((left, right) => compare(left.key, right.key)).map(({ one }) => one);
}

function keyOf(item: unknown, from: Passed, index: number): unknown {
  const name = passed(from, index, 'attribute');
  return name === undefined ? item : attribute(item, textOf(name));
}

/** `a.b` of an item, as `map(attribute=…)` and its like take it. */
export function attribute(item: unknown, path: string): unknown {
  const value = path.split('.').reduce<unknown>((of, key) => itemOf(of, key), item);
  if (value instanceof Undefined && !path.includes('.') && typeof item !== 'object')
    throw new TemplateError(`${repr(item)} has no ${path}`);
  return value;
}
