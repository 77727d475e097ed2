/** How blocks are read: a handler a keyword, and nothing passed over in silence. */
import { type Address, parseAddress } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, values } from '../../topology-draft.ts';
import type { At, ImportNote, ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';
import { splitCommand } from './tokenizer.ts';

export type Part = Entry;
export type Tree = Draft;

/** Keyword → what is made of it. */
export type KeywordHandlers = Readonly<Record<string, (statement: Statement) => void>>;

/** Keywords that are known and not carried: whether something is lost by it, and why. */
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

const UNSUPPORTED_REASON = 'lvsctl has nothing like it';

export function formatStatement({ words, block }: Statement): string {
  return `${words.join(' ')}${block === null ? '' : ' { … }'}`;
}

/** The words of a block, a line each. */
export function getBlockStatements({ block }: Statement): readonly Statement[] {
  return block ?? [];
}

/** A whole or broken number of seconds, as milliseconds; undefined is told. */
export function parseSecondsAsMs(statement: Statement, notes: ImportNotes, index = 1): number | undefined {
  const seconds = parseNumber(statement, notes, index, /^\d{1,9}(\.\d{1,6})?$/);
  return seconds === undefined ? undefined : Math.round(seconds * 1000);
}

export function parseInteger(statement: Statement, notes: ImportNotes, index = 1): number | undefined {
  return parseNumber(statement, notes, index, /^-?\d{1,10}$/);
}

function parseNumber(statement: Statement, notes: ImportNotes, index: number, pattern: RegExp): number | undefined {
  const word = statement.words[index] ?? '';
  if (pattern.test(word)) return Number(word);
  notes.add('lost', statement.at, formatStatement(statement), 'a number was expected');
  return undefined;
}

export function parseAddressArgument(statement: Statement, notes: ImportNotes, index = 1): Address | undefined {
  const address = parseAddress(statement.words[index] ?? '');
  if (address === undefined) notes.add('lost', statement.at, formatStatement(statement), 'an address was expected');
  return address;
}

/** `on`, `true`, `yes` or nothing. */
export function isOn({ words }: Statement, index = 1): boolean {
  return !/^(off|false|no)$/i.test(words[index] ?? 'on');
}

export function formatDuration(ms: number): string {
  return ms % 60_000 === 0 && ms > 0 ? `${ms / 60_000}m` : ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}

/** Text that is not to be taken for a reference to a secret. */
export function escapeSecretSyntax(text: string): string {
  return text.replaceAll('${', '$${');
}

/** A command that has to be a list with an absolute path first; undefined is told. */
export function parseCommand(statement: Statement, notes: ImportNotes, index = 1): Tree | undefined {
  const words = splitCommand(statement.words[index] ?? '');
  if (words[0]?.startsWith('/')) return values(words.map(escapeSecretSyntax), statement.at);
  notes.add('lost', statement.at, formatStatement(statement), 'a command begins with the absolute path of its program');
  return undefined;
}

export function optionalEntry(key: string, draft: Tree | string | number | boolean | undefined, at: At): Part | null {
  return draft === undefined ? null : entry(key, draft, at);
}
