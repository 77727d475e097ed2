/**
 * Checks untrusted JSON against a `zod/mini` schema and describes the first problem. Unknown keys are allowed and kept,
 * so that a newer lvsctl works with an older agent.
 */

import type * as z from 'zod/mini';
import type { Infer } from '../../model/config/field-schemas.ts';
import { findMismatch } from '../../model/config/schema-mismatch.ts';

/** Thrown when a value does not match its schema. */
export class ValidationError extends Error {
  override name = 'ValidationError';
}

/**
 * Validates `value` and returns the same object. The result of zod is discarded, because it is a copy without the
 * unknown keys and with a different key order. Defaults and transforms in a schema therefore have no effect.
 * @param path - the name of the value in the error message
 * @throws ValidationError
 */
export function validate<Schema extends z.ZodMiniType>(schema: Schema, value: unknown, path: string): Infer<Schema> {
  const problem = findProblem(schema, value, path);
  if (problem !== undefined) throw new ValidationError(problem);
  return value as Infer<Schema>;
}

/** Returns a message such as `hold.owner: expected a name`, or undefined if the value is valid. */
export function findProblem(schema: z.ZodMiniType, value: unknown, path: string): string | undefined {
  const mismatch = findMismatch(schema, value);
  if (mismatch === undefined) return undefined;
  const steps = mismatch.path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${String(step)}`));
  return `${path}${steps.join('')}: expected ${mismatch.expected}`;
}
