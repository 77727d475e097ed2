/** Reads names and other texts. keepalived accepts any word for most of them, but the topology does not. */
import type { ValueParser } from '../../../../model/config/parser/combinators.ts';
import { type Entry, entry } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

/** Whether a topology key with this parser accepts the word. */
export function isAccepted(parser: ValueParser<unknown>, word: string): boolean {
  const source = escapeSecretSyntax(word);
  const position = { line: 1, column: 1 };
  return (
    parser.parse({ kind: 'scalar', value: source, source, path: '', position, keyPosition: null }, []) !== undefined
  );
}

/** Returns false, and reports a loss, if the topology does not accept the word. */
export function checkText(
  parser: ValueParser<unknown>,
  word: string,
  statement: Statement,
  notes: ImportNotes,
): boolean {
  if (isAccepted(parser, word)) return true;
  const reason = `'${word}' is not imported, because lvsctl expects ${parser.expected}`;
  notes.add('lost', statement.at, formatStatement(statement), reason);
  return false;
}

/** Converts the argument of a statement. Returns null, and reports a loss, if the topology does not accept it. */
export function readText(
  key: string,
  parser: ValueParser<unknown>,
  statement: Statement,
  notes: ImportNotes,
): Entry | null {
  const [, word = ''] = statement.words;
  return checkText(parser, word, statement, notes) ? entry(key, escapeSecretSyntax(word), statement.at) : null;
}
