/** The root command of lvsctl, with the global options. It imports no other command, so that `--help` stays fast. */
import { Command, Option } from 'commander';
import { createOutput } from '../output/output.ts';
import { getVersion } from './version.ts';

const EXAMPLES = `
Examples:
  lvsctl init my-cluster                 create an example topology
  lvsctl validate topology.yaml          report all errors, with file:line:column
  lvsctl plan topology.yaml              show what would change (exit code 2 if there are any)
  lvsctl apply topology.yaml --yes       apply the changes
  lvsctl status topology.yaml            show the VRRP states and IPVS tables of all directors
  lvsctl COMMAND --help                  show the options and examples of a command

Exit codes:
  0    success
  1    unexpected error
  2    changes found (plan), or a host failed
  3    stopped by a safety check
  4    hosts unreachable
  5    invalid input or usage
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function rootCommand(): Command {
  const topologies: string[] = [];
  return new Command('lvsctl')
    .on('option:topology', (file: string) => topologies.push(file))
    .hook('preAction', (root, command) => warnOfUnusedTopologies(topologies, root, command))
    .description('Deploys and operates a Linux Virtual Server cluster over SSH, from one YAML topology file.')
    .version(getVersion(), '--version')
    .option('-t, --topology <file>', 'topology file (default: $LVSCTL_TOPOLOGY, then ./topology.yaml)')
    .option(
      '-i, --inventory <file>',
      'Ansible inventory with the hosts and their SSH settings (repeat the option to merge several)',
      (source: string, previous: string[] = []) => [...previous, source],
    )
    .option(
      '--vault-password-file <file>',
      'file or script with the password for Ansible Vault content in the inventory',
    )
    .option('--ask-vault-pass', 'ask for the password for Ansible Vault content in the inventory')
    .option('-K, --ask-become-pass', 'ask for the sudo password of the hosts (without a terminal: read it from stdin)')
    .option('--json', 'print JSON on stdout (commands with continuous output print one JSON object per line)')
    .option('--no-color', 'disable colours (same as setting NO_COLOR)')
    .addOption(
      new Option('-v, --verbose', 'print more detail; -vv adds stack traces')
        .argParser((_, n: number) => n + 1)
        .default(0, '0'),
    )
    .option('-q, --quiet', 'do not print progress or notes')
    .addHelpText('after', EXAMPLES)
    .showSuggestionAfterError()
    .exitOverride();
}

/** Unlike inventories, topologies are not merged: the argument counts, or else the last -t. */
function warnOfUnusedTopologies(options: readonly string[], root: Command, command: Command): void {
  const argument = command.processedArgs[command.registeredArguments.findIndex((own) => own.name() === 'topology')];
  const used = argument ?? options.at(-1);
  for (const file of new Set(options).difference(new Set([used])))
    createOutput(root.opts()).warn(
      `${file} is ignored, because ${used} is the topology; to combine files, use \`extends\``,
    );
}
