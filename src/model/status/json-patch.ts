/**
 * Computes and applies differences between JSON values. An agent streams these patches instead of repeating its full
 * state.
 *
 * A patch is one of:
 * - a scalar, which replaces the old value
 * - `[value]`, which replaces the old value with any value
 * - `[]`, which deletes the field
 * - an object of patches by key; for an array, the keys are indexes and `length` truncates the array
 *
 * For speed, computing a patch skips objects that are identical (`===`). Applying a patch reuses unchanged objects, so
 * callers can detect changes with `===`.
 */

export type Patch = string | number | boolean | null | readonly unknown[] | { readonly [key: string]: Patch };

type Tree = { readonly [key: string]: unknown };

function isTree(value: unknown): value is Tree {
  return typeof value === 'object' && value !== null;
}

/**
 * Returns the patch that changes `before` into `after`, or undefined if nothing has changed. Both values must be
 * representable as JSON. Fields that are `undefined` count as absent.
 */
export function createPatch(before: unknown, after: unknown): Patch | undefined {
  if (before === after) return undefined;
  if (!isTree(after)) return after as Patch;
  if (!isTree(before) || Array.isArray(before) !== Array.isArray(after)) return [after];
  if (Array.isArray(before) && Array.isArray(after)) return diffArrays(before, after);
  return diffObjects(before, after);
}

/**
 * Returns the patch between two arrays. The loop uses numeric indexes, because converting thousands of indexes to
 * strings would take most of the time.
 */
function diffArrays(before: readonly unknown[], after: readonly unknown[]): Patch | undefined {
  let patch: Record<string, Patch> | undefined;
  for (let index = 0; index < after.length; index++) {
    if (before[index] === after[index]) continue;
    const change = index < before.length ? createPatch(before[index], after[index]) : [after[index]];
    if (change === undefined) continue;
    patch ??= {};
    patch[index] = change;
  }
  return after.length < before.length ? { ...patch, length: after.length } : patch;
}

function diffObjects(before: Tree, after: Tree): Patch | undefined {
  let patch: Record<string, Patch> | undefined;
  let kept = 0;
  for (const key in after) {
    const [old, value] = [before[key], after[key]];
    if (old !== undefined) kept++;
    const change = old === value ? undefined : diffField(old, value);
    if (change === undefined) continue;
    patch ??= {};
    patch[key] = change;
  }
  if (Object.keys(before).length === kept) return patch;
  const removed = Object.keys(before).filter((key) => !(key in after) && before[key] !== undefined);
  return removed.length === 0 ? patch : { ...patch, ...Object.fromEntries(removed.map((key) => [key, []])) };
}

function diffField(before: unknown, after: unknown): Patch | undefined {
  if (after === undefined) return [];
  return before === undefined ? [after] : createPatch(before, after);
}

/** Thrown for a patch that is malformed or does not match the value. */
export class PatchError extends Error {
  override name = 'PatchError';
}

/**
 * Returns the result of applying `patch` to the value `before`.
 * @throws PatchError if the patch does not match the value
 */
export function applyPatch(before: unknown, patch: unknown): unknown {
  if (Array.isArray(patch)) {
    if (patch.length !== 1) throw new PatchError('invalid patch: only an object field can be deleted');
    return patch[0];
  }
  if (!isTree(patch)) return patch;
  if (!isTree(before))
    throw new PatchError(`invalid patch: cannot patch fields of the scalar ${JSON.stringify(before)}`);
  return Array.isArray(before) ? applyArrayPatch(before, patch) : applyObjectPatch(before, patch);
}

function applyObjectPatch(before: Tree, patch: Tree): Tree {
  const copy: Record<string, unknown> = { ...before };
  for (const key in patch) {
    const change = patch[key];
    if (key === '__proto__') throw new PatchError('invalid patch: the key __proto__ is not allowed');
    if (Array.isArray(change) && change.length === 0) delete copy[key];
    else copy[key] = applyPatch(copy[key], change);
  }
  return copy;
}

function applyArrayPatch(before: readonly unknown[], patch: Tree): readonly unknown[] {
  const { length = before.length } = patch;
  if (typeof length !== 'number' || !(length <= before.length))
    throw new PatchError('invalid patch: length must be a number no greater than the current array length');
  const copy = before.slice(0, length);
  for (const key in patch) {
    if (key === 'length') continue;
    const index = Number(key);
    // New elements must be appended in order, without gaps.
    if (!Number.isInteger(index) || index < 0 || index > copy.length)
      throw new PatchError(`invalid patch: ${key} is not a valid array index`);
    copy[index] = applyPatch(copy[index], patch[key]);
  }
  return copy;
}
