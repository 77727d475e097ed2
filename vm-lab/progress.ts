/**
 * Receives progress messages while a lab starts. Each message has a subject, which is `packages`, `image` or a machine
 * name.
 */
export interface ProgressReporter {
  update(subject: string, message: string): void;
  done(subject: string, message: string): void;
}

export const SILENT_PROGRESS: ProgressReporter = { update: () => {}, done: () => {} };

function printLine(subject: string, message: string): void {
  process.stderr.write(`${subject}: ${message}\n`);
}

export const PRINTED_PROGRESS: ProgressReporter = { update: printLine, done: printLine };
