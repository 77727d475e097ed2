/** Converts between a command that the topology gives as a string and the program and arguments that run it. */

import type { Argv } from './field-schemas.ts';
import { findLastCommandEnd, usesArguments } from './shell-syntax.ts';

/** Bash is used because, unlike dash, it can open /dev/tcp/HOST/PORT, which many keepalived trackers rely on. */
const SHELL = '/bin/bash';
/**
 * The value of `$0`. With it, appended arguments start at `$1`. It also distinguishes a string from the list
 * `[/bin/bash, -c, TEXT]`, in which they start at `$0`.
 */
const SHELL_NAME = 'lvs-shell';

export function toShellCommand(text: string): Argv {
  return [SHELL, '-c', text, SHELL_NAME];
}

/** Returns the string of a command that the topology gives as a string, or undefined for any other list. */
export function findShellText(command: readonly unknown[]): string | undefined {
  const [program, option, text, name] = command;
  const isShell = command.length === 4 && program === SHELL && option === '-c' && name === SHELL_NAME;
  return isShell && typeof text === 'string' ? text : undefined;
}

/** Formats a command for a message. The result is not quoted for a shell. */
export function formatCommand(command: Argv): string {
  return findShellText(command) ?? command.join(' ');
}

/**
 * Appends arguments to a command. A shell string gets them as positional parameters, so that the shell never interprets
 * them. If the string does not read these parameters itself, they are passed on to its last command.
 */
export function appendArguments(command: Argv, args: readonly string[]): Argv {
  const text = findShellText(command);
  const end = text === undefined || usesArguments(text) ? undefined : findLastCommandEnd(text);
  if (text === undefined || end === undefined) return [...command, ...args];
  return [...toShellCommand(`${text.slice(0, end)} "$@"${text.slice(end)}`), ...args];
}
