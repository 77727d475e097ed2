/** Carries the health state of a service over to the new names of its realservers. Does no I/O. */
import { getNewName, type Renames } from '../../../model/config/renames.ts';
import type { ServiceHealth } from './service-health.ts';

export function renameRealservers(health: ServiceHealth, newNames: Renames['realservers']): ServiceHealth {
  if (newNames.size === 0) return health;
  // A key is a name, or `name:port` if the realserver has several ports in the service.
  const renameLabel = (label: string): string | null => {
    const [name = label, ...port] = label.split(':');
    const newName = getNewName(newNames, name);
    return newName === null ? null : [newName, ...port].join(':');
  };
  const renameSet = (names: ReadonlySet<string>): Set<string> =>
    new Set([...names].flatMap((name) => renameLabel(name) ?? []));
  const renameKeys = (times: ReadonlyMap<string, number>): Map<string, number> =>
    new Map(
      [...times].flatMap(([name, atMs]) => {
        const newName = renameLabel(name);
        return newName === null ? [] : [[newName, atMs] as const];
      }),
    );
  const { up, failedAtMs, open } = health.failOpen;
  return {
    ...health,
    waiting: renameSet(health.waiting),
    suspects: renameSet(health.suspects),
    servingSince: renameKeys(health.servingSince),
    failOpen: {
      up: renameSet(up),
      failedAtMs: renameKeys(failedAtMs),
      open: open && { ...open, held: renameSet(open.held) },
    },
  };
}
