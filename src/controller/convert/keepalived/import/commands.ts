/** Converts the commands of scripts, checks and `notify` statements, and the users that run them. */
import { toShellCommand } from '../../../../model/config/shell-command.ts';
import {
  type Draft,
  type Entry,
  entry,
  map,
  type Origin,
  toPlainValue,
  value,
  values,
} from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { splitQuotedWords } from './tokenizer.ts';

export interface ImportedCommand {
  readonly run: Draft;
  /** The owner that the statement names after the command, or null. */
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
  if (!words[0]?.startsWith('<') && words.some((word) => /^(\|\|?|&&?|;|[\d&]?>.*)$/.test(word)))
    notes.add('decide', at, formatStatement(statement), NO_SHELL_REASON);
  if (words.length > 0)
    return { run: toCommand(words.map(escapeSecretSyntax), at), user: parseUser(takesUser ? owner : [], at) };
  notes.add('lost', at, formatStatement(statement), 'the command is empty, or has a quote that is not closed');
  return undefined;
}

const NO_SHELL_REASON =
  'keepalived 2 passes shell operators as plain arguments, and so does this list; write the command as a string to use a shell';

const UNQUOTED_REASON = 'keepalived ignores arguments outside the quotes, so they are not imported; add them if needed';

/**
 * keepalived runs a command without a shell. The exception is a command such as `</dev/tcp/HOST/PORT`, which a shell
 * must open (keepalived's notify.c).
 */
function toCommand(words: readonly string[], at: Origin): Draft {
  const line = words.join(' ');
  if (/^<\s*\//.test(line)) return value(line);
  // The agent searches the PATH itself.
  const onlySearchesPath = words[0] === '/usr/bin/env' && /^\w[\w.+-]*$/.test(words[1] ?? '');
  return values(onlySearchesPath ? words.slice(1) : words, at);
}

/**
 * Parses `USER [:][GROUP]` into an owner: an entry whose value has the keys `user` and `group`. The colon asks for the
 * user's supplementary groups (keepalived.conf(5)).
 */
export function parseUser([name, groupWord]: readonly string[], at: Origin | null): Entry | null {
  if (name === undefined) return null;
  const group = groupWord?.replace(/^:/, '') || undefined;
  return entry('owner', map(entry('user', name, at), group === undefined ? null : entry('group', group, at)), at);
}

const DEFAULT_USER_COMMENT =
  'DECIDE: keepalived runs this as keepalived_script if that user exists, and otherwise as root.';

/** The owner of commands if keepalived.conf names none. */
export const DEFAULT_SCRIPT_USER: Entry = entry('owner', map(entry('user', 'root', null, DEFAULT_USER_COMMENT)));

const SECURE_USER_COMMENT =
  'DECIDE: with enable_script_security, keepalived runs this only if the user keepalived_script exists.';

/** The owner of commands if keepalived.conf names none but sets `enable_script_security`. */
export const SECURE_SCRIPT_USER: Entry = entry(
  'owner',
  map(entry('user', 'keepalived_script', null, SECURE_USER_COMMENT)),
);

export const ROOT_OWNER: Entry = entry('owner', map(entry('user', 'root')));

/** Wraps a command that root starts, so that it runs as its owner. */
export function switchToOwner(command: Entry, owner: Entry): Entry {
  const { user, group } = toPlainValue(owner.draft) as { readonly user: string; readonly group?: string };
  if (user === 'root' && group === undefined) return command;
  const run = toPlainValue(command.draft) as string | string[];
  const words = typeof run === 'string' ? toShellCommand(run) : run;
  const options = ['-u', user, ...(group === undefined ? [] : ['-g', group])];
  return { ...command, draft: values(['runuser', ...options, '--', ...words], command.at) };
}

/** Returns the owner of commands on a director where it is known whether keepalived_script exists. */
export function getHostScriptUser(hasScriptUser: boolean): Entry {
  return hasScriptUser ? entry('owner', map(entry('user', 'keepalived_script'))) : ROOT_OWNER;
}

const WRITABLE_REASON =
  'lvsctl runs a script as root only if no other user can modify it or its folders; move it to /usr/local/bin';

const SANDBOX_REASON =
  'this user must exist. The command runs in a sandbox; set `unconfined: true` if it uses sudo, writes under /etc or starts a program that keeps running';

/**
 * Returns the keys `user`, `group` and `unconfined` for some commands. keepalived has no sandbox, and a command with
 * root's rights usually needs them.
 */
export function buildRunAsEntries({ draft }: Entry, commands: readonly Entry[], notes: ImportNotes): Entry[] {
  const owner = draft.kind === 'map' ? draft.entries : [];
  const user = owner[0] && toPlainValue(owner[0].draft);
  const usesSudo = commands.some((command) => /\b(sudo|doas)\b/.test(String(toPlainValue(command.draft))));
  const inHome = commands.find((command) => /(^|,)\/(home|tmp)\//.test(String(toPlainValue(command.draft))));
  if (user === 'root' && inHome?.at != null) notes.add('decide', inHome.at, 'command of user root', WRITABLE_REASON);
  if (user === 'root' || usesSudo) return [...owner, entry('unconfined', true)];
  const at = commands[0]?.at;
  if (at != null && user !== 'lvs-script') notes.add('decide', at, `command of user ${user}`, SANDBOX_REASON);
  return [...owner];
}
