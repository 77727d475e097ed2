/** Entry point of lvsctl: parses the command line and loads only the module of the requested command. */

import { Command, CommanderError, Option } from 'commander';
import { CATALOGUE } from './controller/commands/catalogue.ts';
import { EXIT } from './controller/output/exit-code.ts';
import { reportFailure } from './controller/output/report-error.ts';

const EXAMPLES = `
Examples:
  lvsctl init my-cluster                 create an example topology
  lvsctl validate topology.yaml          report all errors, with file:line:column
  lvsctl plan topology.yaml              show the changes for each host (exit code 2 if there are any)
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

/** Returns the first argument that is neither an option nor an option's value. */
function findCommandName(argv: readonly string[]): string | undefined {
  return argv.find(
    (arg, index) => !arg.startsWith('-') && !/^(-t|-i|--topology|--inventory)$/.test(argv[index - 1] ?? ''),
  );
}

/** Copies the root settings to a command and its subcommands, so that they throw instead of exiting the process. */
function inheritSettings(command: Command, program: Command): Command {
  command.copyInheritedSettings(program);
  for (const child of command.commands) inheritSettings(child, program);
  return command;
}

async function buildProgram(argv: readonly string[]): Promise<Command> {
  const program = new Command('lvsctl')
    .description('Deploys and operates a Linux Virtual Server cluster over SSH, from one YAML topology file.')
    .version(process.env['LVSCTL_VERSION'] ?? 'development', '--version')
    .option('-t, --topology <file>', 'topology file (default: $LVSCTL_TOPOLOGY, then ./topology.yaml)')
    .option('-i, --inventory <file>', 'Ansible inventory with the SSH settings of the hosts')
    .option('--json', 'print JSON on stdout (one object per line for streams)')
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
  const commandName = findCommandName(argv);
  const entry = CATALOGUE.find(({ name }) => name === commandName);
  if (entry) return program.addCommand(inheritSettings(await entry.load(), program));
  for (const { name, summary } of CATALOGUE) program.command(name).description(summary).allowExcessArguments();
  return program;
}

// Commander writes the help text itself. Ignore write errors such as EPIPE from `lvsctl --help | head`.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

const argv = process.argv.slice(2);
try {
  const program = await buildProgram(argv);
  await program.parseAsync(argv.length > 0 ? argv : ['--help'], { from: 'user' });
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? EXIT.success : EXIT.badInput;
  else process.exitCode = reportFailure(error, argv);
}
