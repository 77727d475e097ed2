/** Builds the YAML tree of a topology as one director sees it. */
import { PER_DIRECTOR_KEYS } from '../schema/per-director.ts';
import type { Raw } from './yaml-node-tree.ts';

/** All directors must know the interface of each VRRP router, so `resolveInstances` reads this key itself. */
const SHARED_KEY = 'interface';

/** Returns the tree with the director's `per_director` values in place, or null if the director has none. */
export function mergePerDirectorValues(root: Raw, director: string): Raw | null {
  let hasValues = false;
  const mergeEntry = (entry: Raw, keys: readonly string[]): Raw => {
    const own = getChild(getChild(entry, 'per_director'), director);
    if (entry.kind !== 'map' || own?.kind !== 'map') return entry;
    hasValues = true;
    return {
      ...entry,
      entries: new Map([
        ...entry.entries,
        ...[...own.entries].filter(([key]) => key !== SHARED_KEY && keys.includes(key)),
      ]),
    };
  };
  const sections = new Map(Object.entries(PER_DIRECTOR_KEYS));
  const merged = mapChildren(root, (section, name) => {
    const keys = sections.get(name);
    return keys === undefined ? section : mapChildren(section, (entry) => mergeEntry(entry, keys));
  });
  return hasValues ? merged : null;
}

function getChild(raw: Raw | undefined, key: string): Raw | undefined {
  return raw?.kind === 'map' ? raw.entries.get(key) : undefined;
}

function mapChildren(raw: Raw, transform: (child: Raw, key: string) => Raw): Raw {
  if (raw.kind !== 'map') return raw;
  return { ...raw, entries: new Map([...raw.entries].map(([key, child]) => [key, transform(child, key)])) };
}
