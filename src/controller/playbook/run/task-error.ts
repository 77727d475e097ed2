import type { Place } from '../definition/playbook.ts';

/** Something in the playbook that turned out to be wrong while it ran. */
export class TaskError extends Error {}

export function placed({ file, line, column }: Place, message: string): string {
  return `${file}:${line}:${column}: ${message}`;
}
