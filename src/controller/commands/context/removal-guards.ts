/** What a run may take away from clients without having been asked to (`--allow-removals N`). */

import { findInUseReasons } from '../../cluster/destroy/in-use.ts';
import { findRemovals } from '../../cluster/plan/blast-radius.ts';
import { type ClusterSnapshot, collectAgentStates } from '../../cluster/plan/snapshot.ts';
import { Failure } from '../../output/failure.ts';

/** What would go, if it is more than an ordinary change takes away. */
export function findLargeRemovals({ config, readings }: ClusterSnapshot): readonly string[] {
  const { what, isLarge } = findRemovals(config, collectAgentStates(readings));
  return isLarge ? what : [];
}

/**
 * @param how what stands before the number where it is allowed
 * @throws Failure 3 with all that would go; 5 for a number that is none.
 */
export function requireRemovalsAllowed(
  view: ClusterSnapshot,
  allowedCount: string | undefined,
  optionPrefix = '--allow-removals ',
): void {
  if (allowedCount !== undefined && !/^\d{1,9}$/.test(allowedCount))
    throw new Failure(5, `${optionPrefix}${allowedCount}: expected how many services may go, such as 1`);
  const removals = findLargeRemovals(view);
  if (removals.length <= Number(allowedCount ?? 0)) return;
  throw new Failure(3, `clients would lose what they have now, so nothing is applied:\n  ${removals.join('\n  ')}`, [
    `if that is meant: ${optionPrefix}${removals.length}`,
  ]);
}

/** @throws Failure 3 if clients would lose something when these hosts are undone while the others go on serving. */
export function requireHostsUnused({ config, readings }: ClusterSnapshot, hosts: readonly string[]): void {
  const needs = findInUseReasons(config, collectAgentStates(readings), hosts);
  if (needs.length === 0) return;
  const hints = [...new Set(needs.map(({ hint }) => hint))];
  throw new Failure(3, `nothing is undone: ${needs.map(({ why }) => why).join('; ')}`, hints);
}
