/** `lvsctl alert test`: makes each director send a test alert, and prints what the servers answered. */
import { Command } from 'commander';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { EXIT, type Outcome, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { toUrgent } from '../../reach/connect-deadline.ts';
import { withDirectorPool } from '../../reach/director-pool.ts';
import { createYesOption } from '../context/yes-option.ts';
import { printResults } from './render.ts';
import { type DirectorResult, testDirector } from './test-director.ts';

const HELP_TEXT = `
Each director sends the alert itself, with the settings that were last applied. For PagerDuty, it opens an incident
with the severity info and resolves it at once. A failed test raises an alarm in \`lvsctl status\`, and a successful
test clears the alarm.

Examples:
  lvsctl alert test                 test every channel on all directors
  lvsctl alert test --limit lb2     test on one director

Exit codes: 0 every alert was accepted; 2 an alert was not accepted, or an agent cannot send one; 4 a director is
unreachable.`;

export function alertCommand(): Command {
  const alert = new Command('alert').description('Tests the mail and webhook alerts.').addHelpText('after', HELP_TEXT);
  alert
    .command('test')
    .description('Sends a test alert through each channel from each director, and prints the answers.')
    .argument('[topology]', 'topology file (same as -t)')
    .option('--limit <hosts>', 'test only on these directors (comma-separated names)')
    .addOption(createYesOption())
    .addHelpText('after', HELP_TEXT)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const options = command.optsWithGlobals<ClusterOptions>();
      process.exitCode = await run({ ...options, topology: topology ?? options.topology });
    });
  return alert;
}

async function run(options: ClusterOptions): Promise<number> {
  const output = createOutput(options);
  const { config, targets, connect } = await openCluster(options, { needsSecrets: false });
  const selected = targets.filter(({ wanted }) => wanted.director !== null);
  if (selected.length === 0)
    throw new Failure(EXIT.badInput, `--limit ${options.limit} selects no director, and only directors send alerts`);
  const answers = await withDirectorPool(toUrgent({ targets, connect }), (pool) =>
    pool.eachAgent((connection, director) => testDirector(director, connection, config.alerts)),
  );
  const results = answers.map((own) => ('kind' in own ? { director: own.host, channels: [], failure: own } : own));
  const code = toExitCode(results.flatMap(listOutcomes));
  output.document({
    schema: 1,
    cluster: config.cluster,
    accepted: code === EXIT.success,
    directors: results.map(({ director, channels, failure }) => ({
      director,
      channels,
      error: failure?.message ?? null,
    })),
  });
  printResults(results, output);
  return code;
}

function listOutcomes({ channels, failure }: DirectorResult): Outcome[] {
  return [failure?.kind ?? 'done', channels.every(({ accepted }) => accepted) ? 'done' : 'failed'];
}
