/** Merges the settings that several directors have for the same script, instance, sync group or service. */
import { PER_DIRECTOR_KEYS, type PerDirectorSection } from '../../../../model/config/schema/topology.ts';
import { areDraftsEqual, type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { formatOrigin, type ImportNotes } from './import-notes.ts';

export interface DirectorEntries {
  readonly director: string;
  readonly entries: readonly Entry[];
}

interface Subject {
  /** The section of the topology, or null for settings of the whole cluster. */
  readonly section: PerDirectorSection | null;
  /** Names the merged block in notes. */
  readonly name: string;
}

/**
 * Merges the entries by key. The values of the first director are shared, and other values go under `per_director`. A
 * difference in a key that must be equal on all directors is reported.
 */
export function mergeEntries(
  sides: readonly DirectorEntries[],
  { section, name }: Subject,
  notes: ImportNotes,
): Entry[] {
  const [first] = sides;
  if (first === undefined) return [];
  const find = ({ entries }: DirectorEntries, key: string) => entries.find((candidate) => candidate.key === key);
  const mayDiffer = (key: string): boolean => section !== null && PER_DIRECTOR_KEYS[section].includes(key);
  // A director cannot unset a shared key, so a key that some directors lack is not shared.
  const shared = first.entries.filter(
    ({ key }) => !mayDiffer(key) || sides.every((side) => find(side, key) !== undefined),
  );
  const own = sides.flatMap((side) => {
    const different = side.entries.filter(
      ({ key, draft }) => !shared.some((other) => other.key === key && areDraftsEqual(other.draft, draft)),
    );
    const missing = shared.filter(({ key }) => find(side, key) === undefined);
    for (const current of missing) reportDifference(current, undefined, name, notes);
    for (const theirs of different.filter(({ key }) => !mayDiffer(key))) {
      const current = find(first, theirs.key);
      reportDifference(current ?? theirs, current && theirs, name, notes);
    }
    const values = different.filter(({ key }) => mayDiffer(key));
    return values.length === 0 ? [] : [entry(side.director, map(...values), values[0]?.at)];
  });
  return own.length === 0 ? shared : [...shared, entry('per_director', map(...own), own[0]?.at)];
}

function reportDifference(current: Entry, other: Entry | undefined, what: string, notes: ImportNotes): void {
  if (current.at === null) return;
  const where = other?.at ? `differs from ${formatOrigin(other.at)}` : 'missing from the other file';
  notes.add(
    'lost',
    current.at,
    `${current.key} of ${what}`,
    `${where}; the topology uses one value for both directors`,
  );
}

/** Moves `per_director` behind the keys that it refers to. */
export function sortPerDirectorLast(entries: readonly Entry[]): Entry[] {
  const rank = ({ key }: Entry): number => Number(key === 'per_director');
  return entries.toSorted((a, b) => rank(a) - rank(b));
}
