/** The methods of Python's texts, mappings and lists that playbooks call. */

import { type Dict, entriesOf, isDict, isEqual, itemsOf, repr, textOf } from './python-values.ts';
import { TemplateError } from './template-error.ts';

type Method<Of> = (of: Of, ...args: readonly unknown[]) => unknown;

const TEXT: Readonly<Record<string, Method<string>>> = {
  upper: (text) => text.toUpperCase(),
  lower: (text) => text.toLowerCase(),
  title: titled,
  capitalize: (text) => text.charAt(0).toUpperCase() + text.slice(1).toLowerCase(),
  strip: (text, characters) => stripped(text, characters, 'both'),
  lstrip: (text, characters) => stripped(text, characters, 'start'),
  rstrip: (text, characters) => stripped(text, characters, 'end'),
  split: (text, separator, most) => splitText(text, separator ?? null, most),
  rsplit: (text, separator, most) => {
    const parts = splitText(text, separator ?? null);
    const count = typeof most === 'number' && most >= 0 ? Math.max(1, parts.length - most) : 1;
    return [parts.slice(0, count).join(textOf(separator ?? ' ')), ...parts.slice(count)];
  },
  splitlines: (text) => text.replace(/\r?\n$/, '').split(/\r?\n/),
  replace: (text, old, by) => text.replaceAll(textOf(old), () => textOf(by)),
  startswith: (text, ...starts) => starts.flat().some((one) => text.startsWith(textOf(one))),
  endswith: (text, ...ends) => ends.flat().some((one) => text.endsWith(textOf(one))),
  find: (text, part) => text.indexOf(textOf(part)),
  count: (text, part) => text.split(textOf(part)).length - 1,
  join: (text, items) => itemsOf(items).map(textOf).join(text),
  isdigit: (text) => /^\d+$/.test(text),
  isalnum: (text) => /^[\p{L}\p{N}]+$/u.test(text),
  isalpha: (text) => /^\p{L}+$/u.test(text),
  zfill: (text, width) => text.padStart(Number(width), '0'),
  ljust: (text, width) => text.padEnd(Number(width)),
  rjust: (text, width) => text.padStart(Number(width)),
  format: (text, ...args) => {
    let next = 0;
    return text.replace(/\{(\d*)\}/g, (_all, index: string) => textOf(args[index === '' ? next++ : Number(index)]));
  },
};

const DICT: Readonly<Record<string, Method<Dict>>> = {
  items: (dict) => entriesOf(dict),
  keys: (dict) => entriesOf(dict).map(([key]) => key),
  values: (dict) => entriesOf(dict).map(([, value]) => value),
  get: (dict, key, otherwise = null) => entriesOf(dict).find(([name]) => name === String(key))?.[1] ?? otherwise,
};

const LIST: Readonly<Record<string, Method<readonly unknown[]>>> = {
  index: (list, item) => {
    const at = list.findIndex((one) => isEqual(one, item));
    if (at === -1) throw new TemplateError(`${repr(item)} is not in the list`);
    return at;
  },
  count: (list, item) => list.filter((one) => isEqual(one, item)).length,
};

/** undefined: it has no such method. */
export function methodOf(of: unknown, name: string): ((...args: readonly unknown[]) => unknown) | undefined {
  const bound = <Of>(methods: Readonly<Record<string, Method<Of>>>, value: Of) => {
    const method = Object.hasOwn(methods, name) ? methods[name] : undefined;
    return method && ((...args: readonly unknown[]) => method(value, ...args));
  };
  if (typeof of === 'string') return bound(TEXT, of);
  if (Array.isArray(of)) return bound(LIST, of);
  return isDict(of) ? bound(DICT, of) : undefined;
}

export function titled(text: string): string {
  return text.replace(/\p{L}+/gu, (word) => word.charAt(0).toUpperCase() + word.slice(1).toLowerCase());
}

export function stripped(text: string, characters: unknown, side: 'both' | 'start' | 'end'): string {
  const isCut = (one: string | undefined): boolean =>
    one !== undefined && (typeof characters === 'string' ? characters.includes(one) : /\s/.test(one));
  let [from, to] = [0, text.length];
  if (side !== 'end') while (from < to && isCut(text[from])) from += 1;
  if (side !== 'start') while (to > from && isCut(text[to - 1])) to -= 1;
  return text.slice(from, to);
}

/** Without a separator at blanks, of which none are left. */
export function splitText(text: string, separator: unknown, most?: unknown): string[] {
  const parts = separator === null ? text.split(/\s+/).filter((part) => part !== '') : text.split(textOf(separator));
  if (typeof most !== 'number' || most < 0 || parts.length <= most + 1) return parts;
  return [...parts.slice(0, most), parts.slice(most).join(separator === null ? ' ' : textOf(separator))];
}
