/** An error of the input or the environment. It is printed without a stack trace. */
import type { ExitCode } from './exit-code.ts';

export class Failure extends Error {
  readonly code: ExitCode;
  /** Suggestions for what the user can do next, one sentence each. */
  readonly hints: readonly string[];

  constructor(code: ExitCode, message: string, hints: readonly string[] = [], options?: ErrorOptions) {
    super(message, options);
    this.name = 'Failure';
    this.code = code;
    this.hints = hints;
  }
}
