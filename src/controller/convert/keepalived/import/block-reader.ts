/**
 * Reads keepalived.conf blocks by calling one handler per keyword. A statement without a handler is reported to the
 * user in an import note.
 */

import { type Address, parseAddress } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, type Origin } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import type { SkippedKeywords } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { FLAGS, reportFlagValue } from './switches.ts';

export type KeywordHandlers = Readonly<Record<string, (statement: Statement) => void>>;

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
    if (FLAGS.has(keyword)) reportFlagValue(statement, notes);
    if (handler !== undefined) handler(statement);
    else notes.add(kind, statement.at, formatStatement(statement), why);
  }
}

const UNSUPPORTED_REASON = 'lvsctl does not support this setting';

/** Returns the statements inside the block, or an empty list if there is no block. */
export function getBlockStatements({ block }: Statement): readonly Statement[] {
  return block ?? [];
}

/** Like keepalived, ignores a prefix length or the end of a range after the address. */
export function toAddress(word = ''): Address | undefined {
  return parseAddress(word.replace(/[-/].*/s, ''));
}

export function parseAddressArgument(statement: Statement, notes: ImportNotes, index = 1): Address | undefined {
  const address = toAddress(statement.words[index]);
  if (address === undefined) notes.add('lost', statement.at, formatStatement(statement), 'expected an IP address');
  return address;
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
