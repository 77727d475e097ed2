/** The table of all Jinja filters. Also defines the filters that apply another filter or a test to each list item. */

import type { Dict } from '../../../model/config/parser/ansible-values.ts';
import { DATA_FILTERS } from './data-filters.ts';
import {
  type Builtin,
  type Builtins,
  bindArguments,
  type CallArguments,
  callBuiltin,
  findBuiltin,
} from './filter-arguments.ts';
import { TESTS } from './jinja-test-functions.ts';
import { getAttribute, LIST_FILTERS } from './list-filters.ts';
import { NUMBER_FILTERS } from './number-filters.ts';
import { isTruthy, toItems, toStr, Undefined } from './python-values.ts';
import { REGEX_FILTERS } from './regex-filters.ts';
import { TEXT_FILTERS } from './string-filters.ts';
import { TemplateError } from './template-error.ts';

export function applyByName(kind: 'filter' | 'test', name: string, value: unknown, call: CallArguments): unknown {
  const builtin = findBuiltin(kind === 'filter' ? FILTERS : TESTS, name.replace('ansible.builtin.', ''));
  if (builtin === undefined) throw new TemplateError(`unknown ${kind} '${name}'`);
  return callBuiltin(name, builtin, value, call);
}

/** Like Jinja, `map` and `select` treat None as an empty list. */
function toItemsOrNone(value: unknown): readonly unknown[] {
  return value === null ? [] : toItems(value);
}

function mapItems(value: unknown, positional: unknown, keywords: unknown): unknown[] {
  const [[filter, ...args], named] = [positional as unknown[], keywords as Dict];
  if (filter !== undefined)
    return toItemsOrNone(value).map((item) => applyByName('filter', toStr(filter), item, { args, named }));
  const [attribute, fallback = null] = bindArguments('map', 'attribute default?', { args, named });
  return toItemsOrNone(value).map((item) => {
    const part = getAttribute(item, attribute);
    return part instanceof Undefined && fallback !== null ? fallback : part;
  });
}

function passesTest(item: unknown, positional: unknown, named: unknown): boolean {
  const [test, ...args] = positional as unknown[];
  if (test === undefined) return !(item instanceof Undefined) && isTruthy(item);
  return isTruthy(applyByName('test', toStr(test), item, { args, named: named as Dict }));
}

/** Creates the `select` or `reject` filter. Both filters apply a Jinja test to each item. */
const createSelectFilter = (keepMatches: boolean): Builtin => [
  '* **',
  (value, args, named) => toItemsOrNone(value).filter((item) => passesTest(item, args, named) === keepMatches),
];

/** Creates the `selectattr` or `rejectattr` filter. Both filters apply a Jinja test to one attribute of each item. */
const createSelectAttrFilter = (keepMatches: boolean): Builtin => [
  'attribute * **',
  (value, attribute, args, named) =>
    toItemsOrNone(value).filter((item) => passesTest(getAttribute(item, attribute), args, named) === keepMatches),
];

export const FILTERS: Builtins = {
  ...TEXT_FILTERS,
  ...REGEX_FILTERS,
  ...LIST_FILTERS,
  ...NUMBER_FILTERS,
  ...DATA_FILTERS,
  map: ['* **', mapItems],
  select: createSelectFilter(true),
  reject: createSelectFilter(false),
  selectattr: createSelectAttrFilter(true),
  rejectattr: createSelectAttrFilter(false),
};
