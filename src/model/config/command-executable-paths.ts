/** Determines which files a command executes. */
import type { Argv } from './vrrp-instance.ts';

const INTERPRETER = /^((ba|da|a|k|z)?sh|python[\d.]*|perl[\d.]*|ruby[\d.]*|lua[\d.]*|php[\d.]*|node|tclsh[\d.]*)$/;

/**
 * Returns the paths of the files that a command executes. The first is the program. If the program is an interpreter
 * and its script has an absolute path, the script is also included.
 */
export function listExecutedFiles([program = '', ...rest]: Argv): string[] {
  const script = INTERPRETER.test(program.slice(program.lastIndexOf('/') + 1))
    ? rest.find((word) => !word.startsWith('-'))
    : undefined;
  return script?.startsWith('/') ? [program, script] : [program];
}
