/** Every filter by its name. Those that apply other filters and tests to the items of a list stand here. */

import { DATA_FILTERS } from './data-filters.ts';
import { type Filter, type Filters, type Passed, passed } from './filter-arguments.ts';
import { TESTS } from './is-tests.ts';
import { attribute, LIST_FILTERS } from './list-filters.ts';
import { itemsOf, textOf, truth, Undefined } from './python-values.ts';
import { REGEX_FILTERS } from './regex-filters.ts';
import { TEXT_FILTERS } from './string-filters.ts';
import { TemplateError } from './template-error.ts';

const PLAIN: Filters = { ...TEXT_FILTERS, ...REGEX_FILTERS, ...LIST_FILTERS, ...DATA_FILTERS };

function found(table: Filters, name: string, kind: string): Filter {
  const one = Object.hasOwn(table, name) ? table[name] : undefined;
  if (one === undefined) throw new TemplateError(`there is no ${kind} '${name}' here`);
  return one;
}

function mapped(value: unknown, from: Passed): unknown[] {
  const name = passed({ args: [], named: from.named }, 0, 'attribute');
  if (name !== undefined) {
    const otherwise = from.named['default'];
    return itemsOf(value).map((one) => {
      const part = attribute(one, textOf(name));
      return part instanceof Undefined && otherwise !== undefined ? otherwise : part;
    });
  }
  const [filter, ...args] = from.args;
  const apply = found(PLAIN, textOf(filter), 'filter');
  return itemsOf(value).map((one) => apply(one, { args, named: from.named }));
}

/** select, reject: by a test of the item. */
const chosen =
  (isWanted: boolean): Filter =>
  (value, { args: [name, ...args], named }) => {
    const test = name === undefined ? truth : found(TESTS, textOf(name), 'test');
    return itemsOf(value).filter((one) => Boolean(test(one, { args, named })) === isWanted);
  };

/** selectattr, rejectattr: by a test of one attribute. */
const chosenBy =
  (isWanted: boolean): Filter =>
  (value, { args: [key, name, ...args], named }) => {
    const test =
      name === undefined
        ? (one: unknown) => !(one instanceof Undefined) && truth(one)
        : found(TESTS, textOf(name), 'test');
    return itemsOf(value).filter((one) => Boolean(test(attribute(one, textOf(key)), { args, named })) === isWanted);
  };

export const FILTERS: Filters = {
  ...PLAIN,
  d: PLAIN['default'] as Filter,
  map: mapped,
  select: chosen(true),
  reject: chosen(false),
  selectattr: chosenBy(true),
  rejectattr: chosenBy(false),
};
