/**
 * Remembers what the names of realservers and services meant in recent configurations. Overrides are stored and synced
 * by name. With this history, they follow a rename, and a director can exchange them with a peer that still has the old
 * names. Does no I/O.
 */
import { getNewName, hasSameNames, type NameTable, type Renames } from '../../model/config/renames.ts';
import type { OverrideTarget } from '../../model/table/weight-override.ts';
import type { OverrideSet } from './weight-override-set.ts';

export interface Naming extends NameTable {
  /** The hashes of the configurations that use these names, newest first. */
  readonly hashes: readonly string[];
}

/** The limits of the history. A peer that has missed more changes than this exchanges overrides by name only. */
const MAX_NAMINGS = 10;
const MAX_HASHES = 50;

/**
 * Puts the names of a configuration at the front of the history.
 * @returns `history` itself if it already starts with this configuration
 */
export function addNaming(history: readonly Naming[], hash: string, table: NameTable): readonly Naming[] {
  const known = history.find((naming) => hasSameNames(naming, table));
  if (known === history[0] && known?.hashes.includes(hash)) return history;
  const hashes = [...new Set([hash, ...(known?.hashes ?? [])])].slice(0, MAX_HASHES);
  return [{ ...known, ...table, hashes }, ...history.filter((naming) => naming !== known)].slice(0, MAX_NAMINGS);
}

/** Renames the entries. An entry whose name now belongs to another realserver or service is left out. */
export function renameOverrides(set: OverrideSet, renames: Renames): OverrideSet {
  if (renames.realservers.size === 0 && renames.services.size === 0) return set;
  return {
    overrides: set.overrides.flatMap((entry) => renameEntry(entry, renames) ?? []),
    removals: set.removals.flatMap((entry) => renameEntry(entry, renames) ?? []),
  };
}

/** Returns the entry itself if the renames do not concern it, and null if its name now has another owner. */
export function renameEntry<Entry extends OverrideTarget>(entry: Entry, renames: Renames): Entry | null {
  const realserver = getNewName(renames.realservers, entry.realserver);
  const service = entry.service === null ? null : getNewName(renames.services, entry.service);
  if (realserver === null || (service === null && entry.service !== null)) return null;
  return realserver === entry.realserver && service === entry.service ? entry : { ...entry, realserver, service };
}
