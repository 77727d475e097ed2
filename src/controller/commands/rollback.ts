/** `lvsctl rollback`: applies a topology from the history, in the same way as `lvsctl apply` applies a file. */

import { Command } from 'commander';
import { listUnmanagedRealservers } from '../../model/config/unmanaged-realservers.ts';
import type { RestoredTopology } from '../jobs/rollback/restore-topology.ts';
import {
  type ClusterHistory,
  findUnfinishedRollback,
  selectEntry,
  selectRollbackEntry,
} from '../jobs/rollback/select-entry.ts';
import { getEntryLabel } from '../judge/history/cluster-history.ts';
import { listClusterChanges } from '../judge/plan/cluster-changes.ts';
import { openCluster } from '../load/load-cluster.ts';
import { getTopologyPath } from '../load/load-topology.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput } from '../output/output.ts';
import type { HistoryEntry } from '../reach/records/history-entry.ts';
import { type ApplyOptions, addApplyOptions, applyCluster } from './apply/command.ts';
import { loadHistory, requireEntry, requireEntryLabels, restoreEntry } from './history/load-history.ts';
import { listUndoneTrials } from './history/render.ts';
import { formatTime } from './plan/render-cluster.ts';

const HELP_TEXT = `
A rollback is an ordinary apply and becomes a new generation. It takes secrets and SSH settings from the local topology
file, and does not change that file.

Examples:
  lvsctl rollback              undo the last change: show the plan, and ask before any change
  lvsctl rollback --check      only show the plan
  lvsctl rollback 7 --yes      restore generation 7 without asking`;

export function rollbackCommand(): Command {
  const command = new Command('rollback')
    .description('Applies an earlier topology from the history on the directors.')
    .argument('[generation]', 'a generation that `lvsctl history` lists (default: the one before the running one)');
  return addApplyOptions(command)
    .addHelpText('after', HELP_TEXT)
    .action(async (label: string | undefined, _options, actionCommand: Command) => {
      process.exitCode = await rollback(label, actionCommand.optsWithGlobals<ApplyOptions>());
    });
}

async function rollback(requested: string | undefined, options: ApplyOptions): Promise<number> {
  requireEntryLabels(requested);
  const output = createOutput(options);
  const history = await loadHistory(options, output);
  const entry = requireEntry(requested === undefined ? selectRollbackEntry(history) : selectEntry(history, requested));
  const label = getEntryLabel(entry, history.entries);
  const file = getTopologyPath(options);
  const topology = restoreEntry(history, entry);
  requireSecrets(topology, label, file);
  for (const note of describeTarget(entry, topology, label, file)) output.note(note);
  if (requested === undefined) for (const note of describeLastUndo(history)) output.note(note);
  const cluster = await openCluster(options, { topology });
  const isContinued = findUnfinishedRollback(history) === label;
  const exitCode = await applyCluster(cluster, options, output, { saved: null, restores: label, isContinued });
  const isApplied = exitCode === EXIT.success && !options.check && !options.listHosts;
  if (isApplied && listClusterChanges(topology.config, history.local.config).length > 0)
    output.warn(
      `${file} now differs from the cluster, so the next lvsctl apply would undo this rollback; correct the file (lvsctl history diff ${label} lists the differences)`,
    );
  return exitCode;
}

/** After a failed apply, an operator may want to undo a change that the agent has undone already. */
function describeLastUndo(history: ClusterHistory): string[] {
  const [last] = listUndoneTrials(history);
  if (last === undefined || last.generation <= (history.entries.at(-1)?.generation ?? 0)) return [];
  return [
    `the last change was already undone on ${last.director} at ${formatTime(last.undoneAt)} UTC, so this rollback goes back further`,
  ];
}

function requireSecrets({ missingSecrets }: RestoredTopology, label: string, file: string): void {
  if (missingSecrets.length === 0) return;
  throw new Failure(
    EXIT.badInput,
    `cannot roll back to generation ${label}: it needs secrets that ${file} does not have: ${missingSecrets.join(', ')}`,
    [`the history contains no secrets; add these keys to ${file}, or to a copy that you select with -t`],
  );
}

function describeTarget(
  { appliedBy, appliedAt, reconstructed }: HistoryEntry,
  { config, unknownHosts }: RestoredTopology,
  label: string,
  file: string,
): string[] {
  const author =
    appliedBy === null || appliedAt === null ? '' : `, applied by ${appliedBy} at ${formatTime(appliedAt)} UTC`;
  const notes = [`rollback to generation ${label}${author}`];
  if (reconstructed)
    notes.push(
      `generation ${label} is reconstructed from the agents' configuration; the hosts' sysctl keys come from ${file}`,
    );
  if (unknownHosts.length > 0)
    notes.push(
      `${file} does not have ${unknownHosts.join(', ')}: SSH uses the inventory, the top-level ssh settings and ssh_config`,
    );
  const unmanaged = listUnmanagedRealservers(config);
  if (unmanaged.length > 0)
    notes.push(`the rollback does not log in to ${unmanaged.join(', ')}: unmanaged in ${file} or in that generation`);
  return notes;
}
