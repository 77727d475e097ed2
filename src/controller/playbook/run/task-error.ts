/**
 * Defines the error type for playbook errors that are detected at run time, and adds file positions to messages.
 */

import type { SourcePosition } from '../definition/playbook.ts';
import type { Scope } from '../jinja/evaluate.ts';
import { evaluateFlag } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';

export class TaskError extends Error {}

export function withPosition({ file, line, column }: SourcePosition, message: string): string {
  return `${file}:${line}:${column}: ${message}`;
}

/**
 * Evaluates a boolean keyword of the task or the play at `place`.
 * @throws TemplateError
 */
export function evaluateKeyword({ place }: { readonly place: SourcePosition }, value: unknown, scope: Scope): boolean {
  if (typeof value === 'boolean') return value;
  try {
    return evaluateFlag(value, scope);
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    throw new TemplateError(`${error.message} (at ${place.file}:${place.line}:${place.column})`);
  }
}
