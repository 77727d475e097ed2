/** Converts the commands of scripts, checks and `notify` statements, and the users that run them. */
import { type Draft, type Entry, entry, type Origin, values } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax, formatStatement } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';
import { splitQuotedWords } from './tokenizer.ts';

export interface ImportedCommand {
  readonly run: Draft;
  /** The user that the statement names after the command, or null. */
  readonly user: Entry | null;
}

/**
 * Parses `KEYWORD "COMMAND" [USER [GROUP]]`. keepalived splits the statement, and then splits the command again. If the
 * command is invalid, adds an import note and returns undefined.
 */
export function parseCommand(statement: Statement, notes: ImportNotes): ImportedCommand | undefined {
  const { at, text } = statement;
  const [, command = '', ...owner] = splitQuotedWords(text) ?? [];
  const words = splitQuotedWords(command) ?? [];
  const takesUser = !/^(script|misc_path)\s/.test(text);
  if (!takesUser && owner.length > 0) notes.add('decide', at, formatStatement(statement), UNQUOTED_REASON);
  if (words.length > 0)
    return {
      run: values(toArguments(words).map(escapeSecretSyntax), at),
      user: parseUser(takesUser ? owner : [], at, notes),
    };
  notes.add('lost', at, formatStatement(statement), 'the command is empty, or has a quote that is not closed');
  return undefined;
}

const UNQUOTED_REASON = 'keepalived ignores arguments outside the quotes, so they are not imported; add them if needed';

/**
 * keepalived runs a command without a shell, and searches PATH for a bare name. The exception is a command such as
 * `</dev/tcp/HOST/PORT`, which a shell must open (keepalived's notify.c). Only bash knows /dev/tcp.
 */
function toArguments(words: readonly string[]): readonly string[] {
  const line = words.join(' ');
  if (/^<\s*\//.test(line)) return ['/bin/bash', '-c', line];
  return words[0]?.includes('/') ? words : ['/usr/bin/env', ...words];
}

/** Parses `USER [GROUP]`. Returns null if there is no user. */
export function parseUser([name, group]: readonly string[], at: Origin, notes: ImportNotes): Entry | null {
  if (name === undefined) return null;
  if (group !== undefined && group !== name)
    notes.add('lost', at, `group ${group}`, 'lvsctl cannot set the group; the command has the groups of its user');
  return entry('user', name, at);
}

/** The user of commands if keepalived.conf names none. */
export const DEFAULT_SCRIPT_USER: Entry = entry(
  'user',
  'root',
  null,
  'DECIDE: keepalived runs this as keepalived_script if that user exists, and otherwise as root.',
);

/** Returns the user of commands on a director where it is known whether keepalived_script exists. */
export function getHostScriptUser(hasScriptUser: boolean): Entry {
  return entry('user', hasScriptUser ? 'keepalived_script' : 'root');
}
