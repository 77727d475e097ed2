/** `lvsctl metrics`: prints the agents' metrics in the Prometheus text format. */
import { Command } from 'commander';
import { isRead } from '../../model/status/director-view.ts';
import { formatClusterMetrics } from '../../model/status/metrics.ts';
import { type ClusterOptions, openCluster } from '../load/load-cluster.ts';
import { EXIT, toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput } from '../output/output.ts';
import { toUrgent } from '../reach/connect-deadline.ts';
import { withDirectorPool } from '../reach/director-pool.ts';
import { formatWithHints } from '../reach/host-failure.ts';

const EXAMPLES = `
Every series has the label \`director\`. lvs_director_up is 0 for a director that does not respond.

Examples:
  lvsctl metrics                       all directors in ./topology.yaml
  lvsctl metrics lb1 -t topology.yaml | grep lvs_vrrp_state
  lvsctl metrics > /var/lib/prometheus/node-exporter/lvs.prom.new && mv /var/lib/prometheus/node-exporter/lvs.prom{.new,}

The agents can also write this file or serve the metrics themselves: see \`lvsctl explain metrics\`.
Exit codes: 0 success; 4 no director is reachable.`;

export function metricsCommand(): Command {
  return new Command('metrics')
    .description("Prints the directors' metrics in the Prometheus text format.")
    .argument('[directors...]', 'directors to query (default: all)')
    .addHelpText('after', EXAMPLES)
    .action(async (names: string[], _options, command: Command) => {
      process.exitCode = await run(names, command.optsWithGlobals<ClusterOptions>());
    });
}

async function run(names: readonly string[], options: ClusterOptions): Promise<number> {
  const output = createOutput(options);
  const { targets, connect } = await openCluster(options, { isReadOnly: true, needsSecrets: false });
  const directors = targets.filter(({ wanted }) => wanted.director !== null);
  const known = directors.map(({ wanted }) => wanted.host);
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length > 0)
    throw new Failure(EXIT.badInput, `the topology has no director ${unknown.join(', ')}`, [
      `known directors: ${known.join(', ')}`,
    ]);
  const selected = directors.filter(({ wanted }) => names.length === 0 || names.includes(wanted.host));
  return withDirectorPool(toUrgent({ targets: selected, connect }), async (pool) => {
    const views = await pool.poll();
    output.text(formatClusterMetrics(views).trimEnd());
    output.document({ schema: 1, text: formatClusterMetrics(views) });
    const failures = pool.listFailures(views);
    for (const failure of failures) output.warn(formatWithHints(failure));
    return views.some(isRead) ? EXIT.success : toExitCode(failures.map(({ kind }) => kind));
  });
}
