/** The table of all Jinja filters. Also defines the filters that apply another filter or a test to each list item. */

import { DATA_FILTERS } from './data-filters.ts';
import { type CallArguments, type Filter, type Filters, getArgument } from './filter-arguments.ts';
import { TESTS } from './jinja-test-functions.ts';
import { getAttribute, LIST_FILTERS } from './list-filters.ts';
import { isTruthy, toItems, toText, Undefined } from './python-values.ts';
import { REGEX_FILTERS } from './regex-filters.ts';
import { TEXT_FILTERS } from './string-filters.ts';
import { TemplateError } from './template-error.ts';

const BASIC_FILTERS: Filters = { ...TEXT_FILTERS, ...REGEX_FILTERS, ...LIST_FILTERS, ...DATA_FILTERS };

function lookUp(table: Filters, name: string, kind: string): Filter {
  const filter = Object.hasOwn(table, name) ? table[name] : undefined;
  if (filter === undefined) throw new TemplateError(`unknown ${kind} '${name}'`);
  return filter;
}

function mapItems(value: unknown, call: CallArguments): unknown[] {
  const name = getArgument({ args: [], named: call.named }, 0, 'attribute');
  if (name !== undefined) {
    const fallback = call.named['default'];
    return toItems(value).map((item) => {
      const part = getAttribute(item, toText(name));
      return part instanceof Undefined && fallback !== undefined ? fallback : part;
    });
  }
  const [filter, ...args] = call.args;
  const apply = lookUp(BASIC_FILTERS, toText(filter), 'filter');
  return toItems(value).map((item) => apply(item, { args, named: call.named }));
}

/** Creates the `select` or `reject` filter. Both filters apply a Jinja test to each item. */
const createSelectFilter =
  (keepMatches: boolean): Filter =>
  (value, { args: [name, ...args], named }) => {
    const test = name === undefined ? isTruthy : lookUp(TESTS, toText(name), 'test');
    return toItems(value).filter((candidate) => Boolean(test(candidate, { args, named })) === keepMatches);
  };

/** Creates the `selectattr` or `rejectattr` filter. Both filters apply a Jinja test to one attribute of each item. */
const createSelectAttrFilter =
  (keepMatches: boolean): Filter =>
  (value, { args: [key, name, ...args], named }) => {
    const test =
      name === undefined
        ? (item: unknown) => !(item instanceof Undefined) && isTruthy(item)
        : lookUp(TESTS, toText(name), 'test');
    return toItems(value).filter(
      (candidate) => Boolean(test(getAttribute(candidate, toText(key)), { args, named })) === keepMatches,
    );
  };

export const FILTERS: Filters = {
  ...BASIC_FILTERS,
  d: BASIC_FILTERS['default'] as Filter,
  map: mapItems,
  select: createSelectFilter(true),
  reject: createSelectFilter(false),
  selectattr: createSelectAttrFilter(true),
  rejectattr: createSelectAttrFilter(false),
};
