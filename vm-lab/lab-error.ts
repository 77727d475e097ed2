/** An expected lab failure, with a message for the user. Any other exception from the lab code is a bug. */
export class LabError extends Error {
  override readonly name = 'LabError';
  /** The exit code: 5 for invalid input or usage, 1 for a failure on the computer that runs the lab. */
  readonly code: 1 | 5;
  /** Suggested next steps, one per line. */
  readonly hints: readonly string[];

  constructor(message: string, options: { code?: 1 | 5; hints?: readonly string[]; cause?: unknown } = {}) {
    super(message, options.cause === undefined ? {} : { cause: options.cause });
    this.code = options.code ?? 1;
    this.hints = options.hints ?? [];
  }
}
