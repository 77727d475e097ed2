/**
 * Building blocks for the `zod/mini` schemas of the resolved configuration, and of the agent's files and requests. Each
 * error text completes the sentence "expected …" and never contains the value, which may be a secret.
 */

import * as z from 'zod/mini';
import { type Address, parseAddress } from '../address.ts';
import { findMismatch } from './schema-mismatch.ts';
import type { SecretSource } from './secret-source.ts';

/** The type of the values that a schema accepts, read-only at every level. */
export type Infer<Schema extends z.ZodMiniType> = DeepReadonly<z.output<Schema>>;

type DeepReadonly<T> = T extends string | number | boolean | null | undefined
  ? T
  : { readonly [Key in keyof T]: DeepReadonly<T[Key]> };

export function integer(low: number, high: number) {
  const isValid = (value: number) => Number.isInteger(value) && value >= low && value <= high;
  return z.custom<number>(isValid, `a whole number from ${low} to ${high}`);
}

export function decimal(low: number, high: number) {
  const isValid = (value: number) => typeof value === 'number' && value >= low && value <= high;
  return z.custom<number>(isValid, `a number from ${low} to ${high}`);
}

export function matching<T extends string = string>(isValid: (text: string) => boolean, expected: string) {
  return z.custom<T>((value) => typeof value === 'string' && isValid(value), expected);
}

export function nonEmptyList<Entry extends z.ZodMiniType>(entry: Entry) {
  return z.array(entry).check(z.minLength(1, { error: 'at least one entry', abort: true }));
}

/**
 * Returns the schema of an object with arbitrary keys. `z.record` is not suitable for two reasons. It skips the key
 * `__proto__`, which JSON can contain, and it does not stop at the first invalid entry.
 */
export function dictionary<Entry extends z.ZodMiniType>(entry: Entry) {
  const isObject = (value: unknown) => typeof value === 'object' && value !== null && !Array.isArray(value);
  return z.custom<Record<string, z.output<Entry>>>(isObject, 'an object').check(({ value, issues }) => {
    for (const [key, input] of Object.entries(value)) {
      const mismatch = findMismatch(entry, input);
      if (mismatch === undefined) continue;
      issues.push({ code: 'custom', input, path: [key, ...mismatch.path], message: mismatch.expected });
      return;
    }
  });
}

/**
 * Marks a field that lvsctl always writes, but that older releases did not write. The type requires the field, although
 * a document may lack it. The agent must therefore supply a default (see `upgradeConfig`).
 */
export function addedLater<Field extends z.ZodMiniType>(field: Field) {
  return z.pipe(z.optional(field), z.custom<z.output<Field>>());
}

/**
 * Returns the schema of a field that has a TypeScript type but is not validated. The agent accepts any value in this
 * field, and also accepts a missing field.
 */
export function unchecked<T>() {
  return addedLater(z.custom<T>());
}

/**
 * The longest allowed duration: one year. A longer duration is assumed to be a mistake. The limit also keeps timer
 * arithmetic exact, because JavaScript numbers lose integer precision above 2^53.
 */
export const MAX_DURATION_MS = 31_622_400_000;

export const nameSchema = matching((value) => value !== '' && value.length <= 255, 'a name');
export const addressSchema = matching<Address>(
  (value) => parseAddress(value) === value,
  'an IP address in canonical form',
);
export const countSchema = integer(0, 1_000);
export const portSchema = integer(0, 65_535);
export const durationSchema = decimal(0, MAX_DURATION_MS);
export const intervalSchema = decimal(10, MAX_DURATION_MS);
export const timeoutSchema = decimal(1, MAX_DURATION_MS);
/** A point in time, in milliseconds. */
export const timeSchema = decimal(0, Number.MAX_SAFE_INTEGER);
/** IPVS weights range from 0 to 2³¹ − 1. */
export const weightSchema = integer(0, 2_147_483_647);
export const argvSchema = nonEmptyList(z.string());
/** A program and its arguments. A command that the topology gives as a string starts with a shell. */
export type Argv = Infer<typeof argvSchema>;
export const markSchema = integer(1, 0xffff_ffff);

/**
 * Accepts only secrets that are given as a literal value. The agent never receives references such as `${env:NAME}`,
 * because lvsctl resolves them before it sends the configuration.
 */
export function literalSecret<Value extends z.ZodMiniType>(value: Value) {
  return z.object({ source: matching<SecretSource['source']>((source) => source === 'literal', 'literal'), value });
}
