/**
 * The error type for playbook errors that are detected at run time, and the file position that precedes their messages.
 */
import type { SourcePosition } from '../definition/playbook.ts';

/** Fails the current task on one host. */
export class TaskError extends Error {}

export function withPosition({ file, line, column }: SourcePosition, message: string): string {
  return `${file}:${line}:${column}: ${message}`;
}
