/** Finds the first place where a value does not match a `zod/mini` schema, and describes it in plain English. */
import * as z from 'zod/mini';

export interface Mismatch {
  readonly path: readonly PropertyKey[];
  /** A description of the valid values. It completes the sentence "expected …". */
  readonly expected: string;
}

/**
 * The options for parsing with zod. `abortEarly` stops at the first problem. Otherwise zod would collect one issue for
 * every invalid entry, even in a very long list.
 */
const PARSE_OPTIONS = { error: describeExpected, abortEarly: true };

export function findMismatch(schema: z.ZodMiniType, value: unknown): Mismatch | undefined {
  const result = z.safeParse(schema, value, PARSE_OPTIONS);
  const issue = result.success ? undefined : result.error.issues[0];
  return issue && { path: issue.path, expected: issue.message };
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'a string',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  record: 'an object',
};

/**
 * Describes the expected value for schemas that have no error text of their own. It must not use `issue.input`, which
 * may be a secret.
 */
function describeExpected(issue: z.core.$ZodRawIssue): string {
  if (issue.code === 'invalid_type') return TYPE_NAMES[issue.expected] ?? issue.expected;
  if (issue.code === 'invalid_value') return issue.values.map(String).join(' or ');
  if (issue.code === 'invalid_union' && Array.isArray(issue['options'])) return issue['options'].join(' or ');
  return 'a valid value';
}
