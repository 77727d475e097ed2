import type { SourcePosition } from '../definition/playbook.ts';

/** A mistake in the playbook that can be detected only at run time. */
export class TaskError extends Error {}

export function withPosition({ file, line, column }: SourcePosition, message: string): string {
  return `${file}:${line}:${column}: ${message}`;
}
