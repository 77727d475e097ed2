/** Text and JSON output of the history. */
import { getEntryLabel, listRunningDirectors } from '../../cluster/history/cluster-history.ts';
import type { HistoryEntry } from '../../cluster/history/history-entry.ts';
import type { ClusterHistory } from '../../cluster/history/select-entry.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import { formatTable } from '../../output/table.ts';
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
  const table = [['Generation', 'Applied (UTC)', 'By', 'Command', 'Notes'], ...rows];
  return formatTable(table.map((row) => row.map((cell) => escapeControlChars(cell).replaceAll('\n', ' '))));
}

function formatNotes({ runningOn, skipped, standbyOnly, reconstructed }: EntryDocument): string {
  return [
    runningOn.length > 0 ? `running on ${runningOn.join(', ')}` : '',
    skipped.length > 0 ? `not applied to ${skipped.join(', ')}` : '',
    standbyOnly ? 'reached no MASTER' : '',
    reconstructed ? 'reconstructed' : '',
  ]
    .filter((note) => note !== '')
    .join('; ');
}
