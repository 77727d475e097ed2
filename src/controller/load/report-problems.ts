/** Prints the problems of a topology, an inventory or a playbook. */

import { formatProblem, limitProblems, type Problem } from '../../model/config/validation-problem.ts';
import { formatQuantity, INPUT_LIMITS } from '../../model/input-limits.ts';
import { escapeControlChars } from '../output/escape-control-characters.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import type { Output } from '../output/output.ts';

/** Prints problems on stderr, one per line, in the `file:line:column` format of compilers. */
export function printProblems(problems: readonly Problem[], output: Output): void {
  for (const problem of limitProblems(problems))
    output.messages.write(`${escapeControlChars(formatProblem(problem))}\n`);
}

/** Prints the problems and returns a Failure that gives the number of errors. */
export function reportInvalidFile(file: string, problems: readonly Problem[], output: Output): Failure {
  printProblems(problems, output);
  const errors = problems.filter(({ severity }) => severity === 'error').length;
  const count =
    errors > INPUT_LIMITS.problems ? `more than ${INPUT_LIMITS.problems} errors` : formatQuantity(errors, 'error');
  return new Failure(EXIT.badInput, `${file} has ${count}`);
}
