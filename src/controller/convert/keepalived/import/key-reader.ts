/** Imports the keywords whose row in the table of keywords has a form. */

import { formatDuration } from '../../../../model/config/duration.ts';
import {
  type KeyRow,
  listReadableRows,
  type Row,
  type Section,
} from '../../../../model/config/keywords/keyword-row.ts';
import { type Entry, entry, map, toPlainValue } from '../../editable-yaml-tree.ts';
import type { KeywordHandlers } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { readInteger, readSeconds, readSwitch, readWholeSeconds } from './numbers.ts';
import type { Statement } from './statement-parser.ts';
import { reportFlagValue } from './switches.ts';

/** The imported entries of a section, by their key paths within it, such as `garp.count`. */
export type KeyEntries = Record<string, Entry | undefined>;

/** @param prefix - the prefix that the keywords have in `global_defs` */
export function createKeyHandlers(
  section: Section,
  entries: KeyEntries,
  notes: ImportNotes,
  prefix = '',
): KeywordHandlers {
  const handlers = listReadableRows(section).flatMap((row) =>
    row.keywords.map((keyword) => [
      prefix + keyword,
      (statement: Statement): void => {
        const value = readValue(row, statement, notes);
        if (value !== undefined) entries[row.key] = value === null ? undefined : entry(row.key, value, statement.at);
      },
    ]),
  );
  return Object.fromEntries(handlers);
}

/** Returns undefined if the statement has no effect, and null if it restores the default. */
function readValue(
  { form, rule, value }: KeyRow,
  statement: Statement,
  notes: ImportNotes,
): string | number | boolean | null | undefined {
  if (rule === undefined) {
    if (form === 'flag') reportFlagValue(statement, notes);
    const isOn = form === 'flag' || readSwitch(statement, notes);
    return isOn === false ? null : isOn && value;
  }
  if (form === 'count') return readInteger(statement, rule, notes);
  const ms = (form === 'seconds' ? readSeconds : readWholeSeconds)(statement, rule, notes);
  return ms === undefined ? undefined : formatDuration(ms);
}

/** Nests the entries under their parent keys, in the order in which the keys are declared. */
export function nestEntries({ keys, declared }: Section, entries: KeyEntries, prefix = ''): Entry[] {
  return declared.flatMap((key) => {
    const found = entries[prefix + key];
    if (found !== undefined) return { ...found, key };
    const row = keys.find((candidate) => candidate.key === key);
    const inner = row?.keys === undefined ? [] : nestEntries(row as Row as Section, entries, `${prefix}${key}.`);
    return inner.length === 0 ? [] : entry(key, map(...inner), inner.find(({ at }) => at !== null)?.at);
  });
}

/** keepalived sends at least one gratuitous ARP packet in a round. */
export function raiseZero(count: Entry): Entry {
  return toPlainValue(count.draft) === 0 ? entry(count.key, 1, count.at) : count;
}
