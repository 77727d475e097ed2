/** Determines which files a command executes. */
import type { Argv } from './vrrp-instance.ts';

const INTERPRETER = /^((ba|da|a|k|z)?sh|python[\d.]*|perl[\d.]*|ruby[\d.]*|lua[\d.]*|php[\d.]*|node|tclsh[\d.]*)$/;

interface Wrapper {
  /** The options whose value is the next word. */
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
]);

/** The options of `flock` and `env` that take a whole command line as one word. */
const COMMAND_TEXT_OPTIONS: readonly string[] = ['-c', '--command', '-S', '--split-string'];

/**
 * Returns the files that a command executes: the program, the command behind a wrapper such as `timeout`, and the script
 * of an interpreter. Apart from the program, only absolute paths are listed.
 */
export function listExecutedFiles([program = '', ...args]: Argv): string[] {
  const name = program.slice(program.lastIndexOf('/') + 1);
  const wrapper = WRAPPERS.get(name);
  if (wrapper !== undefined)
    return [program, ...listExecutedFiles(findWrappedCommand(wrapper, args)).filter((file) => file.startsWith('/'))];
  const script = INTERPRETER.test(name) ? args.find((word) => !word.startsWith('-')) : undefined;
  return script?.startsWith('/') ? [program, script] : [program];
}

function findWrappedCommand({ valueOptions, operands }: Wrapper, args: Argv): Argv {
  const isOperand = (word: string, index: number): boolean =>
    !word.startsWith('-') && !/^\w+=/.test(word) && !valueOptions.includes(args[index - 1] ?? '');
  const start = args.flatMap((word, index) => (isOperand(word, index) ? [index] : []))[operands];
  if (start === undefined) return [];
  const hasCommandText = COMMAND_TEXT_OPTIONS.includes(args[start - 1] ?? '');
  return hasCommandText ? splitFirstCommand(args[start] ?? '') : args.slice(start);
}

/** Returns the words of a command line's first command, up to the first word that a shell would expand or unquote. */
function splitFirstCommand(text: string): Argv {
  const [command = ''] = text.split(/[;&|<>\n]/, 1);
  const words = command.trim().split(/\s+/);
  const end = words.findIndex((word) => /["'`$\\*?[{(]/.test(word));
  return end < 0 ? words : words.slice(0, end);
}
