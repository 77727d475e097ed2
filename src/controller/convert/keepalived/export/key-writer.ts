/** Exports the keys whose row in the table of keywords has a form, and reports those that keepalived lacks. */
import type { KeyRow, Row, Section } from '../../../../model/config/keywords/keyword-row.ts';
import { isDefault } from '../../../../model/config/parser/keys.ts';
import { formatSeconds } from './conf-syntax.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

/**
 * Returns the lines of the named keys, including the keys under them. Without a name, returns those of all keys that
 * no earlier call has named.
 */
export type KeyWriter = (...keys: readonly string[]) => string[];

/** @param path - the key path of `stored` for reports, or a function that returns the whole path for a key */
export function createKeyWriter(
  section: Section,
  stored: object,
  path: string | ((key: string) => string),
  unsupported: UnsupportedSettings,
): KeyWriter {
  let remaining = listValues(section, stored, '');
  const getPath = typeof path === 'string' ? (key: string): string => `${path}.${key}` : path;
  return (...keys) => {
    const isNamed = ({ key }: KeyValue): boolean =>
      keys.length === 0 || keys.some((name) => `${key}.`.startsWith(`${name}.`));
    const named = remaining.filter(isNamed);
    remaining = remaining.filter((found) => !isNamed(found));
    return named.flatMap(({ key, row, value }) => formatRow(row, value, getPath(key), unsupported));
  };
}

interface KeyValue {
  readonly key: string;
  readonly row: KeyRow;
  readonly value: unknown;
}

/** Does not descend into lists, whose entries have their own writer. */
function listValues({ keys = [] }: Row, stored: object, prefix: string): KeyValue[] {
  return keys.flatMap((row) => {
    if ((row.form ?? row.lack ?? row.keys) === undefined) return [];
    const value = readValue(row, stored as Readonly<Record<string, unknown>>);
    if (value == null || value === row.field.storage?.unset) return [];
    if (row.keys === undefined) return { key: prefix + row.key, row, value };
    return Array.isArray(value) ? [] : listValues(row, value, `${prefix}${row.key}.`);
  });
}

/** A key that is not plain is stored under its name in camel case, which ends in `Ms` for a duration. */
function readValue({ key, field }: KeyRow, stored: Readonly<Record<string, unknown>>): unknown {
  if (field.storage !== undefined) return stored[field.storage.name] ?? field.fallback();
  const name = key.replaceAll(/_(.)/g, (_match, letter: string) => letter.toUpperCase());
  return stored[name] ?? stored[`${name}Ms`];
}

function formatRow(row: KeyRow, value: unknown, path: string, unsupported: UnsupportedSettings): string[] {
  const {
    form,
    lack,
    keywords: [keyword = ''],
  } = row;
  if (form === 'flag' || form === 'switch') return value === row.value ? [keyword] : [];
  if (form === 'whole seconds') return [unsupported.formatWholeSeconds(keyword, Number(value), path)];
  if (form !== undefined) return [`${keyword} ${form === 'seconds' ? formatSeconds(Number(value)) : value}`];
  if (lack !== undefined && !isDefault(row.field, value)) unsupported.add(path, lack);
  return [];
}
