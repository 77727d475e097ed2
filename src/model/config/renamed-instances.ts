/**
 * Recognises the VRRP instances and sync groups that a new configuration has renamed. They are identified by their
 * VIPs, because the name never appears on the network. Does no I/O.
 */
import type { Config } from './config.ts';
import { listInstanceIds } from './vrrp-router-ids.ts';

/** New names, keyed by old name. No new name is also an old name. */
export type Renames = ReadonlyMap<string, string>;

interface NamedVips {
  readonly name: string;
  readonly vips: readonly string[];
}

/** Pairs each name that has disappeared with a name that has appeared and shares a VIP with it. */
export function findRenames(before: readonly NamedVips[], after: readonly NamedVips[]): Renames {
  const [oldNames, newNames] = [new Set(before.map(({ name }) => name)), new Set(after.map(({ name }) => name))];
  const appeared = new Set(after.filter(({ name }) => !oldNames.has(name)));
  const renames = new Map<string, string>();
  for (const old of before) {
    if (newNames.has(old.name)) continue;
    const successor = [...appeared].find(({ vips }) => vips.some((vip) => old.vips.includes(vip)));
    if (successor === undefined) continue;
    appeared.delete(successor);
    renames.set(old.name, successor.name);
  }
  return renames;
}

type WithInstances = Pick<Config, 'instances'> | undefined;

export function findRenamedInstances(before: WithInstances, after: WithInstances): Renames {
  const listInstances = (config: WithInstances): NamedVips[] =>
    (config?.instances ?? []).map((instance) => ({ name: instance.name, vips: listInstanceIds(instance) }));
  return findRenames(listInstances(before), listInstances(after));
}

/** Moves the entries of a map from the old names to the new ones. */
export function renameKeys<Value>(map: Map<string, Value>, renames: Renames): void {
  for (const [from, to] of renames) {
    const value = map.get(from);
    map.delete(from);
    if (value !== undefined) map.set(to, value);
  }
}

/** Returns a copy of a record with the new names as keys. */
export function withRenamedKeys<Value>(
  record: Readonly<Record<string, Value>>,
  renames: Renames,
): Readonly<Record<string, Value>> {
  const map = new Map(Object.entries(record));
  renameKeys(map, renames);
  return Object.fromEntries(map);
}
