/**
 * What has changed between two JSON values, as JSON: the state stream sends it instead of the whole.
 *
 * A patch is a scalar (it takes the place of what was there), `[value]` (so does any value), `[]` (it is gone), or an object of
 * patches by key; of an array the keys are its indexes, and `length` cuts it. What is the same object on both sides is not looked
 * into, and what a patch does not name stays the same object: whoever makes states and whoever reads them can rely on that.
 */

export type Patch = string | number | boolean | null | readonly unknown[] | { readonly [key: string]: Patch };

type Tree = { readonly [key: string]: unknown };

function isTree(value: unknown): value is Tree {
  return typeof value === 'object' && value !== null;
}

/** @returns undefined when nothing has changed; both must be what JSON can say, and `undefined` fields count as absent */
export function createPatch(before: unknown, after: unknown): Patch | undefined {
  if (before === after) return undefined;
  if (!isTree(after)) return after as Patch;
  if (!isTree(before) || Array.isArray(before) !== Array.isArray(after)) return [after];
  if (Array.isArray(before) && Array.isArray(after)) return diffArrays(before, after);
  return diffObjects(before, after);
}

/** Lists by number: thousands of indexes as words are what would cost most. */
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

/** What a patch of the wrong shape, or for another value, is answered with. */
export class PatchError extends Error {
  override name = 'PatchError';
}

/** @throws PatchError when it does not fit */
export function applyPatch(before: unknown, patch: unknown): unknown {
  if (Array.isArray(patch)) {
    if (patch.length !== 1) throw new PatchError('a patch takes away what nothing holds');
    return patch[0];
  }
  if (!isTree(patch)) return patch;
  if (!isTree(before)) throw new PatchError(`a patch goes into ${JSON.stringify(before)}`);
  return Array.isArray(before) ? applyArrayPatch(before, patch) : applyObjectPatch(before, patch);
}

function applyObjectPatch(before: Tree, patch: Tree): Tree {
  const copy: Record<string, unknown> = { ...before };
  for (const key in patch) {
    const change = patch[key];
    if (key === '__proto__') throw new PatchError('a patch names __proto__');
    if (Array.isArray(change) && change.length === 0) delete copy[key];
    else copy[key] = applyPatch(copy[key], change);
  }
  return copy;
}

function applyArrayPatch(before: readonly unknown[], patch: Tree): readonly unknown[] {
  const { length = before.length } = patch;
  if (typeof length !== 'number' || !(length <= before.length)) throw new PatchError('a patch cuts what is not there');
  const copy = before.slice(0, length);
  for (const key in patch) {
    if (key === 'length') continue;
    const index = Number(key);
    // Those that are new come in their order.
    if (!Number.isInteger(index) || index < 0 || index > copy.length) throw new PatchError(`a patch names ${key}`);
    copy[index] = applyPatch(copy[index], patch[key]);
  }
  return copy;
}
