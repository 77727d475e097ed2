/** Prints the error that ended a command, and maps the error to an exit code. */
import { noteRunFailure } from './command-progress-log.ts';
import { EXIT, type ExitCode } from './exit-code.ts';
import { createOutput, type Output } from './output.ts';

/** An error with an exit code and hints. It is recognized by its fields, not by its class. */
export interface ExpectedError extends Error {
  readonly code: ExitCode;
  readonly hints: readonly string[];
}

const CODES: readonly unknown[] = Object.values(EXIT);

export function isExpectedError(error: unknown): error is ExpectedError {
  return (
    error instanceof Error &&
    'hints' in error &&
    Array.isArray(error.hints) &&
    'code' in error &&
    CODES.includes(error.code)
  );
}

/** Prints the error and its hints on stderr, with a stack trace only for -vv. Returns the exit code. */
export function reportError(error: unknown, output: Output): ExitCode {
  if (isExpectedError(error)) {
    noteRunFailure(error.message);
    output.error([error.message, ...error.hints].join('\n  '));
    if (output.verbosity >= 2) output.detail(formatStack(error));
    return error.code;
  }
  if (error instanceof Error && error.name === 'AbortError') {
    output.error('interrupted');
    return EXIT.interrupted;
  }
  const text = error instanceof Error ? error.message : String(error);
  const [line = ''] = text.split('\n');
  const hint = output.verbosity >= 2 ? '' : ' (use -vv for a stack trace)';
  output.error(`unexpected: ${line || 'no error message'}${hint}`);
  if (output.verbosity >= 2) output.detail(formatStack(error));
  return EXIT.unexpected;
}

/** Returns the exit code. The options may not be parsed yet, so -v and --no-color are read from argv. */
export function reportFailure(error: unknown, argv: readonly string[]): ExitCode {
  const end = argv.indexOf('--');
  const args = end === -1 ? argv : argv.slice(0, end);
  const verbose = args.reduce((count, arg) => count + countVerboseFlags(arg), 0);
  return reportError(error, createOutput({ color: !args.includes('--no-color'), verbose }));
}

function countVerboseFlags(arg: string): number {
  if (arg === '--verbose') return 1;
  return /^-v+$/.test(arg) ? arg.length - 1 : 0;
}

function formatStack(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? '' : `\ncaused by ${formatStack(error.cause)}`;
  return `${error.stack ?? error.message}${cause}`;
}
