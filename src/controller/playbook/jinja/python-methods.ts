/** The Python string, dict and list methods that templates can call. */

import { type Dict, getEntries, isDict, isEqual, repr, toItems, toText } from './python-values.ts';
import { TemplateError } from './template-error.ts';

type Method<Receiver> = (receiver: Receiver, ...args: readonly unknown[]) => unknown;

const STRING_METHODS: Readonly<Record<string, Method<string>>> = {
  upper: (text) => text.toUpperCase(),
  lower: (text) => text.toLowerCase(),
  title: toTitleCase,
  capitalize: (text) => text.charAt(0).toUpperCase() + text.slice(1).toLowerCase(),
  strip: (text, characters) => stripText(text, characters, 'both'),
  lstrip: (text, characters) => stripText(text, characters, 'start'),
  rstrip: (text, characters) => stripText(text, characters, 'end'),
  split: (text, separator, maxSplit) => splitText(text, separator ?? null, maxSplit),
  rsplit: (text, separator, maxSplit) => {
    const parts = splitText(text, separator ?? null);
    const count = typeof maxSplit === 'number' && maxSplit >= 0 ? Math.max(1, parts.length - maxSplit) : 1;
    return [parts.slice(0, count).join(toText(separator ?? ' ')), ...parts.slice(count)];
  },
  splitlines: (text) => text.replace(/\r?\n$/, '').split(/\r?\n/),
  replace: (text, old, by) => text.replaceAll(toText(old), () => toText(by)),
  startswith: (text, ...starts) => starts.flat().some((candidate) => text.startsWith(toText(candidate))),
  endswith: (text, ...ends) => ends.flat().some((candidate) => text.endsWith(toText(candidate))),
  find: (text, part) => text.indexOf(toText(part)),
  count: (text, part) => text.split(toText(part)).length - 1,
  join: (text, items) => toItems(items).map(toText).join(text),
  isdigit: (text) => /^\d+$/.test(text),
  isalnum: (text) => /^[\p{L}\p{N}]+$/u.test(text),
  isalpha: (text) => /^\p{L}+$/u.test(text),
  zfill: (text, width) => text.padStart(Number(width), '0'),
  ljust: (text, width) => text.padEnd(Number(width)),
  rjust: (text, width) => text.padStart(Number(width)),
  format: (text, ...args) => {
    let next = 0;
    return text.replace(/\{(\d*)\}/g, (_all, index: string) => toText(args[index === '' ? next++ : Number(index)]));
  },
};

const DICT_METHODS: Readonly<Record<string, Method<Dict>>> = {
  items: (dict) => getEntries(dict),
  keys: (dict) => getEntries(dict).map(([key]) => key),
  values: (dict) => getEntries(dict).map(([, value]) => value),
  get: (dict, key, otherwise = null) => getEntries(dict).find(([name]) => name === String(key))?.[1] ?? otherwise,
};

const LIST_METHODS: Readonly<Record<string, Method<readonly unknown[]>>> = {
  index: (list, item) => {
    const at = list.findIndex((candidate) => isEqual(candidate, item));
    if (at === -1) throw new TemplateError(`${repr(item)} is not in the list`);
    return at;
  },
  count: (list, item) => list.filter((candidate) => isEqual(candidate, item)).length,
};

/** Returns the method bound to the receiver, or undefined if there is no such method. */
export function findMethod(receiver: unknown, name: string): ((...args: readonly unknown[]) => unknown) | undefined {
  const bind = <Receiver>(methods: Readonly<Record<string, Method<Receiver>>>, value: Receiver) => {
    const method = Object.hasOwn(methods, name) ? methods[name] : undefined;
    return method && ((...args: readonly unknown[]) => method(value, ...args));
  };
  if (typeof receiver === 'string') return bind(STRING_METHODS, receiver);
  if (Array.isArray(receiver)) return bind(LIST_METHODS, receiver);
  return isDict(receiver) ? bind(DICT_METHODS, receiver) : undefined;
}

export function toTitleCase(text: string): string {
  return text.replace(/\p{L}+/gu, (word) => word.charAt(0).toUpperCase() + word.slice(1).toLowerCase());
}

export function stripText(text: string, characters: unknown, side: 'both' | 'start' | 'end'): string {
  const isCut = (item: string | undefined): boolean =>
    item !== undefined && (typeof characters === 'string' ? characters.includes(item) : /\s/.test(item));
  let [from, to] = [0, text.length];
  if (side !== 'end') while (from < to && isCut(text[from])) from += 1;
  if (side !== 'start') while (to > from && isCut(text[to - 1])) to -= 1;
  return text.slice(from, to);
}

/**
 * Splits text like Python's `str.split()`. Without a separator, the text is split at whitespace and empty parts are
 * dropped.
 */
export function splitText(text: string, separator: unknown, maxSplit?: unknown): string[] {
  const parts = separator === null ? text.split(/\s+/).filter((part) => part !== '') : text.split(toText(separator));
  if (typeof maxSplit !== 'number' || maxSplit < 0 || parts.length <= maxSplit + 1) return parts;
  return [...parts.slice(0, maxSplit), parts.slice(maxSplit).join(separator === null ? ' ' : toText(separator))];
}
