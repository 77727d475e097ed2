/** Safety checks that stop a run from removing services or hosts that clients still use (see `--allow-removals`). */

import type { InUseReason } from '../../cluster/destroy/hosts-in-use.ts';
import { findInUseReasons } from '../../cluster/destroy/hosts-in-use.ts';
import { type ClusterSnapshot, collectAgentStates } from '../../cluster/plan/cluster-snapshot.ts';
import { findRemovals } from '../../cluster/plan/service-removals.ts';
import { listHungDirectors } from '../../cluster/read-director.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';

/**
 * Lists the services that the change removes, if there are so many that `--allow-removals` is required. Otherwise
 * returns an empty list.
 */
export function findLargeRemovals({ config, hostSnapshots }: ClusterSnapshot): readonly string[] {
  const { what, isLarge } = findRemovals(config, collectAgentStates(hostSnapshots));
  return isLarge ? what : [];
}

/**
 * Checks that the change does not remove more services than `--allow-removals` permits.
 * @param optionPrefix - how error messages write the option, up to its value
 * @throws Failure (policy) listing the removals, or Failure (bad input) if `allowedCount` is not a number
 */
export function requireRemovalsAllowed(
  view: ClusterSnapshot,
  allowedCount: string | undefined,
  optionPrefix = '--allow-removals ',
): void {
  if (allowedCount !== undefined && !/^\d{1,9}$/.test(allowedCount))
    throw new Failure(
      EXIT.badInput,
      `${optionPrefix}${allowedCount}: expected the number of services that may be removed, such as 1`,
    );
  const removals = findLargeRemovals(view);
  if (removals.length <= Number(allowedCount ?? 0)) return;
  throw new Failure(
    EXIT.policy,
    `nothing was applied, because the change would remove services that clients can use now:\n  ${removals.join('\n  ')}`,
    [`if this is intended, add ${optionPrefix}${removals.length}`],
  );
}

/**
 * Checks that the running cluster no longer needs the given hosts.
 * @param empty - the realservers that are known to have no client
 * @throws Failure (policy) if removing these hosts would affect clients
 */
export function requireHostsUnused(
  snapshot: ClusterSnapshot,
  hosts: readonly string[],
  empty: ReadonlySet<string>,
): void {
  const inUseReasons = listRemovalObstacles(snapshot, hosts, empty);
  if (inUseReasons.length === 0) return;
  const hints = [...new Set(inUseReasons.map(({ hint }) => hint))];
  throw new Failure(EXIT.policy, `nothing was removed: ${inUseReasons.map(({ why }) => why).join('; ')}`, hints);
}

/** Lists why the hosts cannot be removed now. A director whose agent hangs may be using any of them. */
export function listRemovalObstacles(
  { config, hostSnapshots }: ClusterSnapshot,
  hosts: readonly string[],
  empty: ReadonlySet<string>,
): InUseReason[] {
  const unknown = (hosts.length === 0 ? [] : listHungDirectors(hostSnapshots)).map(({ director, silence }) => ({
    why: `${director} cannot tell which hosts are in use: ${silence}`,
    hint: 'lvsctl status',
  }));
  return [...unknown, ...findInUseReasons(config, collectAgentStates(hostSnapshots), hosts, empty)];
}
