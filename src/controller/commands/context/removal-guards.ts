/** What a run may take away from clients without having been asked to (`--allow-removals N`). */

import { needsOf } from '../../cluster/destroy/in-use.ts';
import { removalsFor } from '../../cluster/plan/blast-radius.ts';
import { statesIn, type View } from '../../cluster/plan/snapshot.ts';
import { Failure } from '../../output/failure.ts';

/** What would go, if it is more than an ordinary change takes away. */
export function largeRemovals({ config, readings }: View): readonly string[] {
  const { what, isLarge } = removalsFor(config, statesIn(readings));
  return isLarge ? what : [];
}

/**
 * @param how what stands before the number where it is allowed
 * @throws Failure 3 with all that would go; 5 for a number that is none.
 */
export function refuseRemovals(view: View, written: string | undefined, how = '--allow-removals '): void {
  if (written !== undefined && !/^\d{1,9}$/.test(written))
    throw new Failure(5, `${how}${written}: expected how many services may go, such as 1`);
  const removals = largeRemovals(view);
  if (removals.length <= Number(written ?? 0)) return;
  throw new Failure(3, `clients would lose what they have now, so nothing is applied:\n  ${removals.join('\n  ')}`, [
    `if that is meant: ${how}${removals.length}`,
  ]);
}

/** @throws Failure 3 if clients would lose something when these hosts are undone while the others go on serving. */
export function refuseNeeded({ config, readings }: View, hosts: readonly string[]): void {
  const needs = needsOf(config, statesIn(readings), hosts);
  if (needs.length === 0) return;
  const hints = [...new Set(needs.map(({ hint }) => hint))];
  throw new Failure(3, `nothing is undone: ${needs.map(({ why }) => why).join('; ')}`, hints);
}
