/**
 * Reads keepalived.conf blocks by calling one handler per keyword. A statement without a handler is reported to the
 * user in an import note.
 */
import { type Address, parseAddress } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, type Origin } from '../../editable-yaml-tree.ts';
import type { ImportNote, ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

/** Maps a keyword to the function that converts its statement. */
export type KeywordHandlers = Readonly<Record<string, (statement: Statement) => void>>;

/** Maps each keyword that the importer knows but skips to the kind and text of the note that the user sees. */
export type SkippedKeywords = Readonly<Record<string, readonly [kind: ImportNote['kind'], why: string]>>;

export function readBlock(
  block: readonly Statement[],
  handlers: KeywordHandlers,
  skipped: SkippedKeywords,
  notes: ImportNotes,
): void {
  for (const statement of block) {
    const keyword = statement.words[0] ?? '';
    const handler = Object.hasOwn(handlers, keyword) ? handlers[keyword] : undefined;
    const [kind, why] = (Object.hasOwn(skipped, keyword) ? skipped[keyword] : undefined) ?? [
      'lost',
      UNSUPPORTED_REASON,
    ];
    if (handler !== undefined) handler(statement);
    else notes.add(kind, statement.at, formatStatement(statement), why);
  }
}

const UNSUPPORTED_REASON = 'lvsctl does not support this setting';

/** Returns the same note for each of several keywords, which are separated by white space. */
export function skipAll(kind: ImportNote['kind'], why: string, keywords: string): SkippedKeywords {
  return Object.fromEntries(keywords.split(/\s+/).map((keyword) => [keyword, [kind, why]]));
}

/** Returns the statements inside the block, or an empty list if there is no block. */
export function getBlockStatements({ block }: Statement): readonly Statement[] {
  return block ?? [];
}

/**
 * Parses a number of seconds, which may be fractional, into milliseconds. If the number is invalid, adds an import note
 * and returns undefined.
 */
export function parseSecondsAsMs(statement: Statement, notes: ImportNotes, index = 1): number | undefined {
  const seconds = parseNumber(statement, notes, index, /^(\d{1,9}(\.\d*)?|\.\d+)$/);
  return seconds === undefined ? undefined : Math.round(seconds * 1000);
}

export function parseInteger(statement: Statement, notes: ImportNotes, index = 1): number | undefined {
  return parseNumber(statement, notes, index, /^[+-]?\d{1,10}$/);
}

function parseNumber(statement: Statement, notes: ImportNotes, index: number, pattern: RegExp): number | undefined {
  const word = statement.words[index] ?? '';
  if (pattern.test(word)) return Number(word);
  // keepalived uses the default in place of an invalid value. An invalid port makes it skip the whole server.
  if (index === 1)
    notes.add('decide', statement.at, formatStatement(statement), 'keepalived also ignores this invalid number');
  else notes.add('lost', statement.at, formatStatement(statement), 'expected a number');
  return undefined;
}

/** Parses an IP address. Like keepalived, it ignores a prefix length after the address. */
export function parseAddressArgument(statement: Statement, notes: ImportNotes, index = 1): Address | undefined {
  const address = parseAddress((statement.words[index] ?? '').replace(/\/\d+$/, ''));
  if (address === undefined) notes.add('lost', statement.at, formatStatement(statement), 'expected an IP address');
  return address;
}

/** Parses a boolean argument. Anything other than `off`, `false` or `no` is true, including a missing argument. */
export function isOn({ words }: Statement, index = 1): boolean {
  return !/^(off|false|no)$/i.test(words[index] ?? 'on');
}

export function formatDuration(ms: number): string {
  return ms % 60_000 === 0 && ms > 0 ? `${ms / 60_000}m` : ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}

/** Escapes `${`, so that the text is not parsed as a secret reference. */
export function escapeSecretSyntax(text: string): string {
  return text.replaceAll('${', () => '$${');
}

export function optionalEntry(
  key: string,
  draft: Draft | string | number | boolean | undefined,
  at: Origin,
): Entry | null {
  return draft === undefined ? null : entry(key, draft, at);
}
