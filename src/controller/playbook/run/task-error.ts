import type { SourcePosition } from '../definition/playbook.ts';

/** Something in the playbook that turned out to be wrong while it ran. */
export class TaskError extends Error {}

export function withPosition({ file, line, column }: SourcePosition, message: string): string {
  return `${file}:${line}:${column}: ${message}`;
}
