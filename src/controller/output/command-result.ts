/** Derives the exit code, the JSON fields `ended` and `why`, and the last message of a command from its problems. */
import { noteRunFailure } from './command-progress-log.ts';
import { compareOutcomes, type ExitCode, type Outcome, toExitCode } from './exit-code.ts';
import type { Output } from './output.ts';

export interface CommandProblem {
  readonly kind: Exclude<Outcome, 'done'>;
  readonly message: string;
  readonly hints: readonly string[];
  /** The JSON field `why`, if it is only a part of the message. */
  readonly why?: string;
}

/** Prints the problems, the most serious one last, and the JSON document. A command prints nothing after this. */
export function finishCommand(output: Output, problems: readonly CommandProblem[], document: object): ExitCode {
  const sorted = problems.toSorted((a, b) => compareOutcomes(a.kind, b.kind));
  for (const { message, hints } of sorted) {
    output.error(message);
    for (const hint of hints) output.note(`hint: ${hint}`);
  }
  const worst = sorted.at(-1);
  if (worst !== undefined) noteRunFailure(worst.message);
  const ended = worst?.kind ?? 'done';
  output.document({ ...document, ended, why: worst?.why ?? worst?.message ?? null });
  return toExitCode([ended]);
}
