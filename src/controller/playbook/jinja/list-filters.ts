/** Jinja filters for lists and numbers. */

import { type CallArguments, type Filters, getArgument } from './filter-arguments.ts';
import { compare, getItem, isEqual, isIn, isTruthy, repr, toItems, toText, Undefined } from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const LIST_FILTERS: Filters = {
  list: toItems,
  length: (value) => toItems(value).length,
  count: (value) => toItems(value).length,
  first: (value) => toItems(value)[0] ?? new Undefined('the first item of an empty list'),
  last: (value) => toItems(value).at(-1) ?? new Undefined('the last item of an empty list'),
  min: (value, call) => sortItems(value, call)[0] ?? new Undefined('the minimum of an empty list'),
  max: (value, call) => sortItems(value, call).at(-1) ?? new Undefined('the maximum of an empty list'),
  sum: (value, call) => toItems(value).reduce<number>((sum, item) => sum + Number(getItemKey(item, call, 0)), 0),
  sort: (value, call) => {
    const items = sortItems(value, { args: [], named: call.named }, getArgument(call, 1, 'case_sensitive', false));
    return isTruthy(getArgument(call, 0, 'reverse', false)) ? items.toReversed() : items;
  },
  reverse: (value) => (typeof value === 'string' ? [...value].reverse().join('') : toItems(value).toReversed()),
  unique: (value) => removeDuplicates(toItems(value)),
  union: (value, { args }) => removeDuplicates([...toItems(value), ...toItems(args[0])]),
  intersect: (value, { args }) =>
    removeDuplicates(toItems(value)).filter((candidate) => isIn(candidate, toItems(args[0]))),
  difference: (value, { args }) =>
    removeDuplicates(toItems(value)).filter((candidate) => !isIn(candidate, toItems(args[0]))),
  symmetric_difference: (value, { args }) => {
    const [left, right] = [toItems(value), toItems(args[0])];
    return removeDuplicates([
      ...left.filter((candidate) => !isIn(candidate, right)),
      ...right.filter((candidate) => !isIn(candidate, left)),
    ]);
  },
  flatten: (value, call) => toItems(value).flat(Number(getArgument(call, 0, 'levels', Number.POSITIVE_INFINITY))),
  zip: (value, { args }) => {
    const lists = [toItems(value), ...args.map(toItems)];
    return Array.from({ length: Math.min(...lists.map((list) => list.length)) }, (_item, at) =>
      lists.map((list) => list[at]),
    );
  },
  batch: (value, call) => {
    const size = Math.max(1, Number(getArgument(call, 0, 'linecount', 1)));
    const items = toItems(value);
    return Array.from({ length: Math.ceil(items.length / size) }, (_item, at) =>
      items.slice(at * size, (at + 1) * size),
    );
  },
  groupby: (value, call) => {
    const key = toText(getArgument(call, 0, 'attribute'));
    const groups = Map.groupBy(toItems(value), (item) => getAttribute(item, key));
    return [...groups].sort(([left], [right]) => compare(left, right));
  },
  product: (value, { args }) =>
    args.reduce<unknown[][]>(
      (rows, list) => rows.flatMap((row) => toItems(list).map((item) => [...row, item])),
      toItems(value).map((item) => [item]),
    ),
  abs: (value) => Math.abs(Number(value)),
  round: (value, call) => {
    const [factor, method] = [
      10 ** Number(getArgument(call, 0, 'precision', 0)),
      getArgument(call, 1, 'method', 'common'),
    ];
    const shifted = Number(value) * factor;
    const whole =
      method === 'ceil' ? Math.ceil(shifted) : method === 'floor' ? Math.floor(shifted) : Math.round(shifted);
    return whole / factor;
  },
  int: (value, call) => {
    const base = Number(getArgument(call, 1, 'base', 10));
    const text = typeof value === 'boolean' ? String(Number(value)) : toText(value).trim();
    const number = base === 10 ? Number(text === '' ? Number.NaN : text) : Number.parseInt(text, base);
    return Number.isFinite(number) ? Math.trunc(number) : getArgument(call, 0, 'default', 0);
  },
  float: (value, call) => {
    const text = toText(value).trim();
    return text === '' || Number.isNaN(Number(text)) ? getArgument(call, 0, 'default', 0) : Number(text);
  },
};

function removeDuplicates(items: readonly unknown[]): unknown[] {
  // Fast path for the common case of a list of strings.
  if (items.every((item) => typeof item === 'string')) return [...new Set(items)];
  return items.filter((item, at) => items.findIndex((other) => isEqual(item, other)) === at);
}

function sortItems(value: unknown, call: CallArguments, isCaseSensitive: unknown = true): unknown[] {
  const plain = (item: unknown) => (typeof item === 'string' && !isTruthy(isCaseSensitive) ? item.toLowerCase() : item);
  const keyed = toItems(value).map((item) => ({ item, key: plain(getItemKey(item, call, 1)) }));
  return keyed.sort((left, right) => compare(left.key, right.key)).map(({ item }) => item);
}

function getItemKey(item: unknown, call: CallArguments, index: number): unknown {
  const name = getArgument(call, index, 'attribute');
  return name === undefined ? item : getAttribute(item, toText(name));
}

/** Resolves a dotted path such as `a.b` on an item, for `map(attribute=…)` and similar filters. */
export function getAttribute(item: unknown, path: string): unknown {
  const value = path.split('.').reduce<unknown>((parent, key) => getItem(parent, key), item);
  if (value instanceof Undefined && !path.includes('.') && typeof item !== 'object')
    throw new TemplateError(`${repr(item)} has no attribute '${path}'`);
  return value;
}
