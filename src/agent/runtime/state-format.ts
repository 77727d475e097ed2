/**
 * Describes the JSON formats of the agent's state files, and recovers the valid entries of a damaged file. Does no I/O.
 */
import type * as z from 'zod/mini';
import { findMismatch } from '../../model/config/schema-mismatch.ts';
import { findProblem } from './json-validator.ts';

export interface StateFormat<T> {
  /** The name of the content in error messages. */
  readonly name: string;
  readonly schema: z.ZodMiniType<T>;
  /**
   * The nesting depth of the entries that are validated independently: 1 for the items of a top-level list or map. An
   * invalid entry is left out, and the others are used. If this is unset, any error makes the whole file unusable.
   */
  readonly entryDepth?: number;
  /**
   * For a map whose entries are rebuilt before each write, the fields of an entry that this release knows. All other
   * fields come from a newer release, and are written back for as long as the entry exists.
   */
  readonly entryFields?: readonly string[];
}

export interface RecoveredState<T> {
  /** The valid part of the content, or undefined if there is none. */
  readonly value: T | undefined;
  /** The first problem, or null if the whole content is valid. */
  readonly problem: string | null;
}

type Fields = Record<PropertyKey, unknown>;

/** Returns the content without its invalid entries. */
export function recoverEntries<T>({ name, schema, entryDepth }: StateFormat<T>, content: unknown): RecoveredState<T> {
  const problem = findProblem(schema, content, name);
  if (problem === undefined) return { value: content as T, problem: null };
  if (entryDepth === undefined) return { value: undefined, problem };
  let rest = content;
  for (let mismatch = findMismatch(schema, rest); mismatch !== undefined; mismatch = findMismatch(schema, rest)) {
    if (mismatch.path.length < entryDepth) return { value: undefined, problem };
    // A required entry cannot be left out, so the mapping that lacks it goes instead.
    const path = findExistingPart(rest, mismatch.path.slice(0, entryDepth));
    if (path.length === 0) return { value: undefined, problem };
    rest = withoutEntry(rest, path);
  }
  return { value: rest as T, problem };
}

function findExistingPart(container: unknown, [key, ...rest]: readonly PropertyKey[]): PropertyKey[] {
  if (key === undefined || !Object.hasOwn(container as Fields, key)) return [];
  return [key, ...findExistingPart((container as Fields)[key], rest)];
}

function withoutEntry(container: unknown, [key = '', ...rest]: readonly PropertyKey[]): unknown {
  if (rest.length > 0) return { ...(container as Fields), [key]: withoutEntry((container as Fields)[key], rest) };
  if (Array.isArray(container)) return container.filter((_entry, index) => index !== key);
  return Object.fromEntries(Object.entries(container as Fields).filter(([name]) => name !== key));
}

/** Copies the unknown fields of the entries in `stored` to the entries in `next` that have the same key. */
export function withUnknownFields<T>({ entryFields }: StateFormat<T>, stored: T | undefined, next: T): T {
  if (entryFields === undefined || stored === undefined) return next;
  const entries = Object.entries(next as Record<string, Fields>).map(([key, entry]) => {
    const storedFields = Object.entries((stored as Record<string, Fields>)[key] ?? {});
    return [key, { ...entry, ...Object.fromEntries(storedFields.filter(([name]) => !entryFields.includes(name))) }];
  });
  return Object.fromEntries(entries);
}
