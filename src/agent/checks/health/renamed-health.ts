/** Carries the health state of a service over to the new names of its realservers. Does no I/O. */
import { getNewName, type Renames } from '../../../model/config/renames.ts';
import type { ServiceHealth } from './service-health.ts';

export function renameRealservers(health: ServiceHealth, newNames: Renames['realservers']): ServiceHealth {
  if (newNames.size === 0) return health;
  const renameSet = (names: ReadonlySet<string>): Set<string> =>
    new Set([...names].flatMap((name) => getNewName(newNames, name) ?? []));
  const renameKeys = (times: ReadonlyMap<string, number>): Map<string, number> =>
    new Map(
      [...times].flatMap(([name, atMs]) => {
        const newName = getNewName(newNames, name);
        return newName === null ? [] : [[newName, atMs] as const];
      }),
    );
  const { up, failedAtMs, open } = health.failOpen;
  return {
    ...health,
    servingSince: renameKeys(health.servingSince),
    failOpen: {
      up: renameSet(up),
      failedAtMs: renameKeys(failedAtMs),
      open: open && { ...open, held: renameSet(open.held) },
    },
  };
}
