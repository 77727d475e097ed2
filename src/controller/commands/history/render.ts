/** Text and JSON output of the history. */

import type { ClusterHistory } from '../../jobs/rollback/select-entry.ts';
import { getEntryLabel, listRunningDirectors } from '../../judge/history/cluster-history.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import { formatTable } from '../../output/table.ts';
import type { HistoryEntry } from '../../reach/records/history-entry.ts';
import { formatTime } from '../plan/render-cluster.ts';

export function buildEntryDocument(entry: HistoryEntry, { entries, directors }: ClusterHistory) {
  const { generation, appliedBy, appliedAt, command, version, reconstructed, skipped, standbyOnly } = entry;
  return {
    id: getEntryLabel(entry, entries),
    generation,
    appliedBy,
    appliedAt,
    command,
    version,
    runningOn: listRunningDirectors(entry, entries, directors),
    onTrialOn: listRunningDirectors(
      entry,
      entries,
      directors.filter(({ isOnTrial }) => isOnTrial),
    ),
    skipped,
    standbyOnly,
    reconstructed,
  };
}

type EntryDocument = ReturnType<typeof buildEntryDocument>;

export function formatHistory(entries: readonly EntryDocument[]): string {
  const rows = entries.map((entry) => [
    entry.id,
    entry.appliedAt === null ? 'unknown' : formatTime(entry.appliedAt),
    entry.appliedBy ?? 'unknown',
    entry.command ?? 'unknown',
    formatNotes(entry),
  ]);
  return formatSafeTable([['Generation', 'Applied (UTC)', 'By', 'Command', 'Notes'], ...rows]);
}

/** Lists the trials that the agents have undone, newest first. Their generations have no entry, and are used again. */
export function listUndoneTrials({ directors }: ClusterHistory) {
  return directors
    .flatMap(({ director, undoneTrials = [] }) => undoneTrials.map((trial) => ({ director, ...trial })))
    .sort((a, b) => b.at - a.at)
    .map(({ director, generation, restored, at, cause, reason }) => ({
      director,
      generation,
      restoredGeneration: restored.generation,
      undoneAt: `${new Date(at).toISOString().slice(0, 19)}Z`,
      cause,
      reason,
    }));
}

export function formatUndoneTrials(trials: ReturnType<typeof listUndoneTrials>): string {
  const rows = trials.map(({ generation, undoneAt, director, restoredGeneration, reason }) => [
    String(generation),
    formatTime(undoneAt),
    director,
    String(restoredGeneration),
    reason,
  ]);
  return formatSafeTable([['Trial of', 'Undone (UTC)', 'On', 'Back to', 'Reason'], ...rows]);
}

function formatSafeTable(table: readonly string[][]): string {
  return formatTable(table.map((row) => row.map((cell) => escapeControlChars(cell).replaceAll('\n', ' '))));
}

function formatNotes({ runningOn, onTrialOn, skipped, standbyOnly, reconstructed }: EntryDocument): string {
  return [
    runningOn.length > 0 ? `running on ${runningOn.join(', ')}` : '',
    onTrialOn.length > 0 ? `on trial on ${onTrialOn.join(', ')}` : '',
    skipped.length > 0 ? `not applied to ${skipped.join(', ')}` : '',
    standbyOnly ? 'reached no MASTER' : '',
    reconstructed ? 'reconstructed' : '',
  ]
    .filter((note) => note !== '')
    .join('; ');
}
