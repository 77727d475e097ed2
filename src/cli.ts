/** Entry point of lvsctl: parses the command line and loads only the module of the requested command. */

import { enableCompileCache } from 'node:module';
import { join } from 'node:path';
import { type Command, CommanderError } from 'commander';
import { getCacheFolder } from './controller/cache-folder.ts';
import { CATALOGUE, type CatalogueEntry, COMMAND_GROUPS } from './controller/commands/command-list.ts';
import { rootCommand } from './controller/commands/root-command.ts';
import { EXIT } from './controller/output/exit-code.ts';
import { reportFailure } from './controller/output/report-error.ts';

/** Returns the position of the first argument that is neither an option nor an option's value, or -1. */
function findCommandIndex(argv: readonly string[]): number {
  return argv.findIndex(
    (arg, index) =>
      !arg.startsWith('-') && !/^(-t|-i|--topology|--inventory|--vault-password-file)$/.test(argv[index - 1] ?? ''),
  );
}

function findCommand(argv: readonly string[]): CatalogueEntry | undefined {
  const commandName = argv[findCommandIndex(argv)];
  return CATALOGUE.find(({ name }) => name === commandName);
}

/** Turns `help lab up` into `lab up --help`, because commander's own `help` ignores subcommands. */
function expandHelpCommand(argv: readonly string[]): readonly string[] {
  const index = findCommandIndex(argv);
  const rest = argv.toSpliced(index, 1);
  return argv[index] === 'help' && findCommand(rest) !== undefined ? [...rest, '--help'] : argv;
}

/**
 * Copies the settings of the top-level program to a command and its subcommands, so that these commands throw an error
 * instead of exiting the process.
 */
function inheritSettings(command: Command, program: Command): Command {
  command.copyInheritedSettings(program);
  for (const child of command.commands) inheritSettings(child, program);
  return command;
}

async function buildProgram(argv: readonly string[]): Promise<Command> {
  const program = rootCommand();
  const entry = findCommand(argv);
  if (entry) return program.addCommand(inheritSettings(await entry.load(), program));
  for (const { task, commands } of COMMAND_GROUPS) {
    program.commandsGroup(`${task}:`);
    for (const { name, summary } of commands) program.command(name).description(summary).allowExcessArguments();
  }
  program.commandsGroup('Get help:').helpCommand('help [command]', 'show the options and examples of a command');
  return program;
}

// Commander writes the help text itself. Ignore write errors such as EPIPE from `lvsctl --help | head`.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

// The cache saves a tenth of the processor time of `plan`. Node.js works without it if the folder is not writable.
enableCompileCache(join(getCacheFolder(), 'compiled'));

const argv = expandHelpCommand(process.argv.slice(2));
try {
  const program = await buildProgram(argv);
  await program.parseAsync(argv.length > 0 ? argv : ['--help'], { from: 'user' });
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? EXIT.success : EXIT.badInput;
  else process.exitCode = reportFailure(error, argv);
}
