/**
 * Defines the error type for playbook errors that are detected at run time, and a function that prefixes a message with
 * a file position.
 */
import type { SourcePosition } from '../definition/playbook.ts';

/** An error that fails the current task on one host. */
export class TaskError extends Error {}

export function withPosition({ file, line, column }: SourcePosition, message: string): string {
  return `${file}:${line}:${column}: ${message}`;
}
