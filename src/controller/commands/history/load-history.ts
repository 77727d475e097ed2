/** Reads the history from the directors, for `lvsctl history` and `lvsctl rollback`. */
import { dirname, resolve } from 'node:path';
import { type LocalTopology, type RestoredTopology, restoreTopology } from '../../jobs/rollback/restore-topology.ts';
import { type ClusterHistory, isEntryLabel, type Selection } from '../../jobs/rollback/select-entry.ts';
import { buildHistory, getEntryLabel } from '../../judge/history/cluster-history.ts';
import { type ClusterOptions, openCluster, sha256Hex } from '../../load/load-cluster.ts';
import { getTopologyPath, readTopologySource } from '../../load/load-topology.ts';
import { EXIT, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import { toUrgent } from '../../reach/connect-deadline.ts';
import { withDirectorPool } from '../../reach/director-pool.ts';
import type { HostFailure } from '../../reach/host-failure.ts';
import { HISTORY_FOLDER, readFullRecords } from '../../reach/records/director-records.ts';
import type { HistoryEntry } from '../../reach/records/history-entry.ts';

export interface LoadedHistory extends ClusterHistory {
  readonly local: LocalTopology;
  /** The directors whose history could not be read. */
  readonly failures: readonly HostFailure[];
}

/**
 * Merges the histories of all reachable directors, and warns of the other directors and of unreadable files.
 * @throws Failure if the local topology is invalid, or if no director can be read
 */
export async function loadHistory(options: ClusterOptions, output: Output): Promise<LoadedHistory> {
  const topology = await readTopologySource(options);
  const { targets, connect } = await openCluster(
    { ...options, limit: undefined },
    { topology, isReadOnly: true, needsSecrets: false },
  );
  const results = await withDirectorPool(toUrgent({ targets, connect }), (pool) =>
    pool.each((connection, director) => readFullRecords(director, connection, sha256Hex)),
  );
  const directors = results.filter((result) => 'entries' in result);
  const failures = results.filter((result) => 'kind' in result);
  if (directors.length === 0) throw createNoDirectorFailure(failures);
  for (const { message } of failures) output.warn(`the history can be incomplete: ${message}`);
  for (const { director, unreadable } of directors)
    for (const { file, problem } of unreadable)
      output.warn(`${director}: ${HISTORY_FOLDER}/${file} is ignored and kept: ${problem}`);
  const local = { ...topology, folder: dirname(resolve(getTopologyPath(options))) };
  return { local, entries: buildHistory(directors), directors, failures };
}

function createNoDirectorFailure(failures: readonly HostFailure[]): Failure {
  return new Failure(
    toExitCode(failures.map(({ kind }) => kind)),
    `cannot read the history from any director: ${failures.map(({ message }) => message).join('; ')}`,
    [...new Set(failures.flatMap(({ hints }) => hints))],
  );
}

/** @throws Failure (bad input) if an argument does not have the form of a generation */
export function requireEntryLabels(...labels: readonly (string | undefined)[]): void {
  const wrong = labels.find((label) => label !== undefined && !isEntryLabel(label));
  if (wrong === undefined) return;
  throw new Failure(EXIT.badInput, `'${wrong}' is not a generation: expected a number such as 7`, [
    'lvsctl history lists the generations; select a topology file with -t FILE',
  ]);
}

/** @throws Failure (bad input) if there is no such entry */
export function requireEntry(selection: Selection): HistoryEntry {
  if (!('problem' in selection)) return selection;
  throw new Failure(EXIT.badInput, selection.problem, ['name a generation that lvsctl history lists']);
}

/** @throws Failure (bad input) if this release does not accept the stored topology */
export function restoreEntry({ entries, local }: LoadedHistory, entry: HistoryEntry): RestoredTopology {
  const label = getEntryLabel(entry, entries);
  const restored = restoreTopology(entry, local, `generation ${label}`);
  if (!('problems' in restored)) return restored;
  const errors = restored.problems.filter(({ severity }) => severity === 'error');
  const lines = errors.map(({ path, message }) => `\n  ${path}: ${message}`).join('');
  throw new Failure(EXIT.badInput, `generation ${label} is not a valid topology for this version of lvsctl:${lines}`, [
    `print it with lvsctl history show ${label}, correct it, and apply the file`,
  ]);
}
