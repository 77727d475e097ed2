/** `lvsctl validate`: reports all errors in a topology. Does not connect to any host. */

import { Command } from 'commander';
import type { Config } from '../../model/config/config.ts';
import { formatQuantity } from '../../model/input-limits.ts';
import { loadTopologyFile, type TopologyOptions } from '../load/load-topology.ts';
import { printProblems, reportInvalidFile } from '../load/report-problems.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput } from '../output/output.ts';
import { maskTopology } from '../reach/records/topology-text.ts';

export function validateCommand(): Command {
  return new Command('validate')
    .description('Checks a topology and reports all errors with file, line and column. Does not connect to any host.')
    .argument('[topology]', 'topology file (same as -t)')
    .option('--print', 'print the topology with `extends`, `include` and inventory groups resolved, and secrets masked')
    .addHelpText(
      'after',
      `
Examples:
  lvsctl validate                        check $LVSCTL_TOPOLOGY or ./topology.yaml
  lvsctl validate shop.yaml --json       print the result as JSON
  lvsctl validate staging.yaml --print   show what the files and the inventory add up to

Exit codes: 0 valid; 5 invalid or unreadable.`,
    )
    .action(validate);
}

async function validate(
  topology: string | undefined,
  { print }: { readonly print?: boolean },
  command: Command,
): Promise<void> {
  const globals = command.optsWithGlobals<TopologyOptions>();
  const output = createOutput(globals);
  const loaded = await loadTopologyFile({ ...globals, topology: topology ?? globals.topology }, true);
  const { file } = loaded;
  if ('problems' in loaded) {
    output.document({ file, valid: false, problems: loaded.problems, warnings: [] });
    if (!output.json) throw reportInvalidFile(file, loaded.problems, output);
    throw new Failure(EXIT.badInput, `${file} is not valid`);
  }
  const { config, warnings } = loaded;
  const text = print ? maskTopology(loaded.text, config) : undefined;
  output.document({ file, valid: true, problems: [], warnings, topology: text });
  if (!output.json && output.verbosity >= 0) printProblems(warnings, output);
  output.text(text?.trimEnd() ?? formatSummary(file, config));
}

function formatSummary(file: string, config: Config): string {
  const counts = [
    formatQuantity(config.directors.length, 'director'),
    formatQuantity(config.realservers.length, 'realserver'),
    formatQuantity(config.instances.length, 'VRRP instance'),
    ...(config.bgp ? [formatQuantity(config.bgp.announcements.length, 'announcement')] : []),
    formatQuantity(config.services.length, 'service'),
  ];
  return `${file} is valid: ${counts.join(', ')}`;
}
