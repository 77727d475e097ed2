/** Merges the histories of the directors into the history of the cluster. Does no I/O. */
import type { DirectorRecords, RunningConfig } from '../../reach/records/director-records.ts';
import { getEntryFileName, type HistoryEntry, type HistoryHeader } from '../../reach/records/history-entry.ts';
import { reconstructTopology } from '../../reach/records/topology-text.ts';

/** Returns the entries of all directors, oldest first. Of several copies of an entry, the most complete one is used. */
export function mergeEntries<Entry extends HistoryHeader>(entries: readonly Entry[]): Entry[] {
  const copies = Map.groupBy(entries, getEntryFileName);
  return [...copies.values()]
    .flatMap((same) => same.toSorted(compareCompleteness).slice(0, 1))
    .sort(
      (left, right) =>
        left.generation - right.generation ||
        left.revision - right.revision ||
        (left.appliedAt ?? '').localeCompare(right.appliedAt ?? ''),
    );
}

function compareCompleteness(left: HistoryHeader, right: HistoryHeader): number {
  return (
    Number(left.reconstructed) - Number(right.reconstructed) ||
    Number(right.finished) - Number(left.finished) ||
    Number(left.standbyOnly) - Number(right.standbyOnly) ||
    left.skipped.length - right.skipped.length
  );
}

/**
 * Finds the entry that describes a director's configuration. The director can have a higher generation than the entry,
 * because a configuration gets a new number if it is sent again while another director cannot be read.
 * @param history - oldest first
 */
export function findRunningEntry<Entry extends HistoryHeader>(
  history: readonly Entry[],
  { generation, hash }: Pick<RunningConfig, 'generation' | 'hash'>,
): Entry | undefined {
  const earlier = history.filter((entry) => entry.generation <= generation);
  const newest = earlier.at(-1)?.generation;
  return earlier.findLast((entry) => entry.generation === newest && entry.hash === hash);
}

/**
 * Returns the history of the cluster, oldest first. A configuration that a director runs is always part of it. If no
 * director has an entry for it, because an older release applied it or the apply was killed, the entry is reconstructed.
 */
export function buildHistory(directors: readonly DirectorRecords<HistoryEntry>[]): HistoryEntry[] {
  let history = mergeEntries(directors.flatMap(({ entries }) => entries));
  const running = directors.flatMap((director) => director.running ?? []);
  for (const own of running.toSorted((left, right) => left.generation - right.generation)) {
    if (findRunningEntry(history, own) !== undefined) continue;
    history = mergeEntries([...history, reconstructEntry(own, directors, history)]);
  }
  return history;
}

function reconstructEntry(
  { generation, hash, config, logged }: RunningConfig,
  directors: readonly DirectorRecords[],
  history: readonly HistoryHeader[],
): HistoryEntry {
  const skipped = directors.flatMap(({ director, running }) =>
    running !== null && running.hash !== hash && running.generation < generation ? [director] : [],
  );
  const restores = logged?.restores ?? null;
  return {
    schema: 1,
    generation,
    revision: getNextRevision(history, generation),
    hash,
    sysctlHash: null,
    appliedBy: logged?.who ?? null,
    appliedAt: logged?.at ?? null,
    command: restores === null ? null : `rollback ${restores}`,
    version: null,
    reconstructed: true,
    skipped,
    // An apply updates the MASTER last.
    standbyOnly: skipped.length > 0,
    restores,
    finished: false,
    text: reconstructTopology(config),
  };
}

export function getNextRevision(history: readonly HistoryHeader[], generation: number): number {
  return (
    Math.max(-1, ...history.filter((entry) => entry.generation === generation).map(({ revision }) => revision)) + 1
  );
}

/**
 * Returns the name by which an operator selects an entry: `7`, or `7.1` for a later revision. Directors that were
 * updated separately may have used the same number for different configurations. A part of the hash is then appended.
 */
export function getEntryLabel(entry: HistoryHeader, history: readonly HistoryHeader[]): string {
  const { generation, revision, hash } = entry;
  const isAmbiguous = history.some(
    (other) => other.generation === generation && other.revision === revision && other.hash !== hash,
  );
  return `${generation}${revision === 0 ? '' : `.${revision}`}${isAmbiguous ? `-${hash.slice(0, 6)}` : ''}`;
}

/** Returns the directors that run the configuration of an entry now. */
export function listRunningDirectors(
  entry: HistoryHeader,
  history: readonly HistoryHeader[],
  directors: readonly DirectorRecords[],
): string[] {
  return directors.flatMap(({ director, running }) =>
    running !== null && findRunningEntry(history, running) === entry ? [director] : [],
  );
}

/** Returns the newest entry that a director runs. */
export function findCurrentEntry(
  history: readonly HistoryEntry[],
  directors: readonly DirectorRecords[],
): HistoryEntry | undefined {
  return history.findLast((entry) => listRunningDirectors(entry, history, directors).length > 0);
}
