/** Determines which files a command executes. */

import type { Argv } from './field-schemas.ts';
import { listSimpleCommands } from './shell-syntax.ts';

export interface ExecutedFile {
  /** An absolute path, or the name of a program that is looked up in the PATH. */
  readonly file: string;
  /** Whether the file must be executable. The script of an interpreter only has to exist. */
  readonly isProgram: boolean;
  /** False if the command may work without the file, for example because a shell string first tests for it. */
  readonly isRequired: boolean;
}

const SHELL = /^(ba|da|a|k|z)?sh$/;
const INTERPRETER = /^(python[\d.]*|perl[\d.]*|ruby[\d.]*|lua[\d.]*|php[\d.]*|node|tclsh[\d.]*)$/;
/** The built-in commands of Bash, which it does not look up in the PATH. */
const BUILTIN =
  /^([:[]|alias|break|cd|compgen|continue|declare|disown|echo|eval|exit|export|false|getopts|hash|jobs|kill|let|local|mapfile|popd|printf|pushd|pwd|read|readarray|readonly|return|set|shift|shopt|test|trap|true|type|typeset|ulimit|umask|unset|wait)$/;

interface Wrapper {
  readonly valueOptions: readonly string[];
  /** The number of arguments before the command, such as the duration of `timeout`. */
  readonly operands: number;
}

/** The programs that run the rest of their arguments as a command. */
const WRAPPERS: ReadonlyMap<string, Wrapper> = new Map([
  ['env', { valueOptions: ['-u', '--unset', '-C', '--chdir'], operands: 0 }],
  ['timeout', { valueOptions: ['-s', '--signal', '-k', '--kill-after'], operands: 1 }],
  ['flock', { valueOptions: ['-w', '--wait', '--timeout', '-E', '--conflict-exit-code'], operands: 1 }],
  ['nice', { valueOptions: ['-n', '--adjustment'], operands: 0 }],
  ['ionice', { valueOptions: ['-c', '--class', '-n', '--classdata'], operands: 0 }],
  ['stdbuf', { valueOptions: ['-i', '-o', '-e'], operands: 0 }],
  ['chrt', { valueOptions: [], operands: 1 }],
  ['taskset', { valueOptions: [], operands: 1 }],
  ['nohup', { valueOptions: [], operands: 0 }],
  ['setsid', { valueOptions: [], operands: 0 }],
  ['sudo', { valueOptions: ['-g', '--group', '-D', '--chdir'], operands: 0 }],
]);

/** The options of `flock` and `env` that take a whole command line as one word. */
const COMMAND_TEXT_OPTIONS: readonly string[] = ['-c', '--command', '-S', '--split-string'];

/**
 * Returns the files that a command executes: the program, the command behind a wrapper such as `timeout`, the script of
 * an interpreter, and the programs and scripts that a shell string names.
 * @param folder - the working directory, or null if it is unknown
 */
export function listExecutedFiles([program, ...args]: Argv, folder: string | null = '/'): ExecutedFile[] {
  if (program === undefined || program === '') return [];
  const own = program.includes('/') ? locate(program, folder, true) : [{ file: program, ...REQUIRED_PROGRAM }];
  return [...own, ...listFilesInArguments(program.slice(program.lastIndexOf('/') + 1), args, folder)];
}

const REQUIRED_PROGRAM = { isProgram: true, isRequired: true };

/** A relative path is never required, because an option such as `env -C` can change the folder. */
function locate(path: string | undefined, folder: string | null, isProgram: boolean): ExecutedFile[] {
  if (path?.startsWith('/')) return [{ file: path, isProgram, isRequired: true }];
  if (path === undefined || folder === null) return [];
  return [{ file: `${folder.replace(/\/$/, '')}/${path.replace(/^\.\//, '')}`, isProgram, isRequired: false }];
}

function listFilesInArguments(name: string, args: Argv, folder: string | null): ExecutedFile[] {
  const wrapper = WRAPPERS.get(name);
  // With `sudo -u`, the command does not run as root.
  if (name === 'sudo' && args.some((word) => /^(-[a-zA-Z]*u|--user)/.test(word))) return [];
  if (wrapper !== undefined) return listWrappedFiles(wrapper, args, folder);
  if (!SHELL.test(name) && !INTERPRETER.test(name)) return [];
  const index = args.findIndex((word, at) => !word.startsWith('-') && !/^-\w*o$/.test(args[at - 1] ?? ''));
  if (index < 0) return [];
  const hasOption = (pattern: RegExp): boolean => args.slice(0, index).some((word) => pattern.test(word));
  if (SHELL.test(name) && hasOption(/^-\w*c/)) return listShellFiles(args[index] ?? '', folder);
  return !SHELL.test(name) && hasOption(/^-[cemr]$/) ? [] : locate(args[index], folder, false);
}

function listWrappedFiles({ valueOptions, operands }: Wrapper, args: Argv, folder: string | null): ExecutedFile[] {
  const isOperand = (word: string, index: number): boolean =>
    !word.startsWith('-') && !/^\w+=/.test(word) && !valueOptions.includes(args[index - 1] ?? '');
  const start = args.flatMap((word, index) => (isOperand(word, index) ? [index] : []))[operands];
  if (start === undefined) return [];
  const files = COMMAND_TEXT_OPTIONS.includes(args[start - 1] ?? '')
    ? listShellFiles(args[start] ?? '', folder)
    : listExecutedFiles(args.slice(start), folder);
  // The wrapper may change the PATH, or have an option that is not known here.
  return files.map((file) => (file.file.startsWith('/') ? file : { ...file, isRequired: false }));
}

/** Only the first command of a shell string is certain to run, so only its files are required. */
function listShellFiles(text: string, startFolder: string | null): ExecutedFile[] {
  let folder = startFolder;
  return listSimpleCommands(text).flatMap(({ words, assigned }, index) => {
    if (words[0] === 'cd') folder = locate(words[1], folder, false)[0]?.file ?? null;
    const isCertain = index === 0 && !assigned.includes('PATH') && !/\|\||^\s*(if|!|\w+ *\(\))\s/.test(text);
    return listShellCommandFiles(words, folder).map((file) => ({ ...file, isRequired: file.isRequired && isCertain }));
  });
}

function listShellCommandFiles(words: Argv, folder: string | null): ExecutedFile[] {
  const [name = '', ...args] = words;
  if (name === '.' || name === 'source') return locate(args[0], folder, false);
  if (name === 'exec' || name === 'command') return args[0]?.startsWith('-') ? [] : listShellCommandFiles(args, folder);
  return BUILTIN.test(name) ? [] : listExecutedFiles(words, folder);
}
