/** Decides how a run changes the history, and which files each director must write or remove. Does no I/O. */

import type { DirectorRecords, HistoryUpdate } from '../../reach/records/director-records.ts';
import { getEntryFileName, type HistoryEntry } from '../../reach/records/history-entry.ts';
import { findRunningEntry, getNextRevision, mergeEntries } from './cluster-history.ts';

export const MAX_ENTRIES = 20;

/**
 * Adds a configuration that at least one director runs after a run. If the history has the configuration already, the
 * run has continued an earlier one or repaired a host, and the entry keeps its author.
 * @param isComplete - whether the run has updated all hosts, so that they all have the sysctls of the topology
 */
export function addAppliedEntry(
  history: readonly HistoryEntry[],
  applied: Omit<HistoryEntry, 'revision'>,
  isComplete: boolean,
): HistoryEntry[] {
  const known = findRunningEntry(history, applied);
  const hasNewSysctls = known?.sysctlHash != null && ![null, known.sysctlHash].includes(applied.sysctlHash);
  if (known === undefined || (hasNewSysctls && isComplete))
    return mergeEntries([...history, { ...applied, revision: getNextRevision(history, applied.generation) }]);
  const { text, reconstructed, sysctlHash } = known.reconstructed ? applied : known;
  const updated = {
    ...known,
    text,
    reconstructed,
    sysctlHash,
    skipped: known.skipped.filter((director) => applied.skipped.includes(director)),
    standbyOnly: known.standbyOnly && applied.standbyOnly,
    finished: known.finished || applied.finished,
  };
  return history.map((entry) => (entry === known ? updated : entry));
}

/** An unreadable file is neither replaced nor removed. */
export function planHistoryUpdate(
  history: readonly HistoryEntry[],
  { running, entries, unreadable }: DirectorRecords<HistoryEntry>,
): HistoryUpdate {
  const current = running === null ? undefined : findRunningEntry(history, running);
  const kept = history.filter((entry, at) => at >= history.length - MAX_ENTRIES || entry === current);
  const keptNames = new Set(kept.map(getEntryFileName));
  const stored = new Map(entries.map((entry) => [getEntryFileName(entry), entry]));
  return {
    write: kept.filter((entry) => {
      const name = getEntryFileName(entry);
      return !unreadable.some(({ file }) => file === name) && !isSameCopy(entry, stored.get(name));
    }),
    remove: entries.filter((entry) => !keptNames.has(getEntryFileName(entry))),
  };
}

function isSameCopy(entry: HistoryEntry, stored: HistoryEntry | undefined): boolean {
  return (
    entry.text === stored?.text &&
    entry.finished === stored.finished &&
    entry.standbyOnly === stored.standbyOnly &&
    entry.skipped.join() === stored.skipped.join()
  );
}
