/** `lvsctl history`: lists, prints and compares the topologies that were applied to the cluster. */
import { Command } from 'commander';
import type { Config } from '../../../model/config/config.ts';
import { isEntryLabel, selectEntry } from '../../jobs/rollback/select-entry.ts';
import { MAX_ENTRIES } from '../../judge/history/history-update.ts';
import { listClusterChanges } from '../../judge/plan/cluster-changes.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { getTopologyPath } from '../../load/load-topology.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import { EXIT, toExitCode } from '../../output/exit-code.ts';
import { createOutput } from '../../output/output.ts';
import { maskTopology } from '../../reach/records/topology-text.ts';
import { formatChange } from '../plan/render-cluster.ts';
import { loadHistory, requireEntry, requireEntryLabels, restoreEntry } from './load-history.ts';
import { buildEntryDocument, formatHistory, formatUndoneTrials, listUndoneTrials } from './render.ts';

const HELP_TEXT = `
The directors keep the last ${MAX_ENTRIES} applied topologies, with secrets masked. \`lvsctl rollback\` restores one.

Examples:
  lvsctl history              list the generations, newest first
  lvsctl history show 7       print the topology of generation 7
  lvsctl history diff 6 7     show what changed from generation 6 to 7
  lvsctl history diff 7       show how the local topology file differs from generation 7

Exit codes: 0 success; 2 \`diff\` found differences; 4 no director is reachable; 5 no such generation.`;

export function historyCommand(): Command {
  const history = new Command('history')
    .description('Lists the topologies that were applied to the cluster, with who applied them and when.')
    .argument('[topology]', 'topology file (same as -t)')
    .addHelpText('after', HELP_TEXT)
    .action(async (argument: string | undefined, _options, command: Command) => {
      const options = command.optsWithGlobals<ClusterOptions>();
      const isGeneration = argument !== undefined && isEntryLabel(argument);
      process.exitCode = isGeneration
        ? await show(argument, options)
        : await list({ ...options, topology: argument ?? options.topology });
    });
  history
    .command('show')
    .description('Prints the topology of a generation, with secrets masked.')
    .argument('<generation>', 'a generation that `lvsctl history` lists')
    .action(async (label: string, _options, command: Command) => {
      process.exitCode = await show(label, command.optsWithGlobals<ClusterOptions>());
    });
  history
    .command('diff')
    .description('Shows the changes from one generation to another, or to the local topology file.')
    .argument('<generation>', 'the generation to start from')
    .argument('[other]', 'the generation to compare it with (default: the local topology file)')
    .action(async (from: string, to: string | undefined, _options, command: Command) => {
      process.exitCode = await diff(from, to, command.optsWithGlobals<ClusterOptions>());
    });
  return history;
}

async function list(options: ClusterOptions): Promise<number> {
  const output = createOutput(options);
  const history = await loadHistory(options, output);
  const { cluster } = history.local.config;
  const entries = history.entries.map((entry) => buildEntryDocument(entry, history)).reverse();
  const undoneTrials = listUndoneTrials(history);
  output.document({
    schema: 1,
    cluster,
    entries,
    undoneTrials,
    unreadable: [
      ...history.failures.map(({ host, message }) => ({ director: host, file: null, problem: message })),
      ...history.directors.flatMap(({ director, unreadable }) => unreadable.map((file) => ({ director, ...file }))),
    ],
  });
  if (entries.length === 0) output.note(`the history of ${cluster} is empty`);
  else output.text(formatHistory(entries));
  if (undoneTrials.length > 0) output.text(`\n${formatUndoneTrials(undoneTrials)}`);
  return EXIT.success;
}

async function show(label: string, options: ClusterOptions): Promise<number> {
  requireEntryLabels(label);
  const output = createOutput(options);
  const history = await loadHistory(options, output);
  const entry = requireEntry(selectEntry(history, label));
  const { cluster } = history.local.config;
  // Earlier releases stored the webhook URL, which was not yet a secret.
  const topology = maskTopology(entry.text, history.local.config);
  output.document({ schema: 1, cluster, ...buildEntryDocument(entry, history), topology });
  output.text(escapeControlChars(topology.trimEnd()));
  if (entry.reconstructed)
    output.note(
      `generation ${label} is reconstructed from the agents' configuration: it has no ssh or sysctl keys of hosts`,
    );
  return EXIT.success;
}

async function diff(from: string, to: string | undefined, options: ClusterOptions): Promise<number> {
  requireEntryLabels(from, to);
  const output = createOutput(options);
  const history = await loadHistory(options, output);
  const load = (label: string): Config => restoreEntry(history, requireEntry(selectEntry(history, label))).config;
  const changes = listClusterChanges(load(from), to === undefined ? history.local.config : load(to));
  output.document({ schema: 1, cluster: history.local.config.cluster, from, to: to ?? null, changes });
  if (changes.length > 0) output.text(changes.map((change) => formatChange(change, output.style)).join('\n'));
  else {
    const other = to === undefined ? getTopologyPath(options) : `generation ${to}`;
    output.note(`generation ${from} and ${other} do not differ; secrets and SSH settings are not compared`);
  }
  return toExitCode([changes.length > 0 ? 'differences' : 'done']);
}
