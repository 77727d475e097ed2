/** Errors in a playbook that are detected at run time, and their position prefix. */
import type { SourcePosition } from '../definition/playbook.ts';

/** Fails the current task on one host. */
export class TaskError extends Error {}

export function withPosition({ file, line, column }: SourcePosition, message: string): string {
  return `${file}:${line}:${column}: ${message}`;
}
