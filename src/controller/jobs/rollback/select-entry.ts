/** Finds the history entry that an operator names, or the one to which a rollback goes by default. Does no I/O. */
import { findCurrentEntry, getEntryLabel } from '../../judge/history/cluster-history.ts';
import type { DirectorRecords } from '../../reach/records/director-records.ts';
import type { HistoryEntry } from '../../reach/records/history-entry.ts';

export interface ClusterHistory {
  /** Oldest first. */
  readonly entries: readonly HistoryEntry[];
  readonly directors: readonly DirectorRecords[];
}

export type Selection = HistoryEntry | { readonly problem: string };

/** Whether a text has the form of an entry's name, such as `7`, `7.1` or `7-4f0a12`. */
export function isEntryLabel(text: string): boolean {
  return /^\d+(?:\.\d+)?(?:-[0-9a-f]{6})?$/.test(text);
}

export function selectEntry({ entries }: ClusterHistory, label: string): Selection {
  const found = entries.find((entry) => getEntryLabel(entry, entries) === label);
  if (found !== undefined) return found;
  const labels = entries.map((entry) => getEntryLabel(entry, entries));
  return { problem: `the history has no generation ${label}; it has ${labels.join(', ') || 'no entries'}` };
}

/**
 * Selects the entry that served clients before the running one. After an unfinished rollback it selects the target of
 * that rollback, so that repeating the command completes the rollback and does not undo it.
 */
export function selectRollbackEntry(history: ClusterHistory): Selection {
  const { entries, directors } = history;
  const current = findCurrentEntry(entries, directors);
  if (current === undefined) return { problem: 'no director has a readable configuration' };
  const unfinished = findUnfinishedRollback(history);
  if (unfinished !== null) return selectEntry(history, unfinished);
  const previous = entries
    .slice(0, entries.indexOf(current))
    .findLast((entry) => !entry.standbyOnly && !isRepeatedBy(entry, current));
  const lost = listLostGenerations(history).find(
    (generation) => generation < current.generation && generation > (previous?.generation ?? -1),
  );
  if (lost !== undefined) return { problem: `the entry of generation ${lost} is unreadable` };
  const label = getEntryLabel(current, entries);
  return previous ?? { problem: `the history has no generation before the running generation ${label}` };
}

/** Whether a later generation has the same topology, so that a rollback to this entry would change nothing. */
function isRepeatedBy(entry: HistoryEntry, later: HistoryEntry): boolean {
  const hasSameSysctls =
    entry.sysctlHash === null || later.sysctlHash === null || entry.sysctlHash === later.sysctlHash;
  return entry.generation < later.generation && entry.hash === later.hash && hasSameSysctls;
}

/** Returns the name of the entry that an unfinished rollback was restoring, or null. */
export function findUnfinishedRollback({ entries, directors }: ClusterHistory): string | null {
  const current = findCurrentEntry(entries, directors);
  return current === undefined || current.finished ? null : current.restores;
}

/** Returns the generations of which the directors have only unreadable files. */
function listLostGenerations({ entries, directors }: ClusterHistory): number[] {
  return directors
    .flatMap(({ unreadable }) => unreadable.map(({ file }) => Number.parseInt(file, 10)))
    .filter((generation) => !entries.some((entry) => entry.generation === generation));
}
