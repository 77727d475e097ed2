/** Reads the definitions that `--help` prints, for the command reference and the man page. */
import type { Command } from 'commander';
import { CATALOGUE } from '../../src/controller/commands/command-list.ts';
import { rootCommand } from '../../src/controller/commands/root-command.ts';

export type HelpRow = readonly [term: string, description: string];

export interface CommandHelp {
  /** The whole command, such as `lvsctl lab up`. */
  readonly name: string;
  readonly description: string;
  readonly usage: string;
  readonly args: readonly HelpRow[];
  readonly options: readonly HelpRow[];
  /** Notes and examples, with their own line breaks. */
  readonly footer: string;
}

export const EXIT_CODE_PRECEDENCE = `If hosts have different outcomes, the first code in this order wins: 130, 1, 7, 6, 5, 3, 2 (a host failed), 4,
2 (changes found), 0.`;

export function readRootHelp(): CommandHelp {
  return readHelp(rootCommand(), 'lvsctl');
}

/** Each command is followed by its subcommands. */
export async function listCommandHelp(): Promise<CommandHelp[]> {
  const commands = await Promise.all(CATALOGUE.map(({ load }) => load()));
  return commands.flatMap((command) => listWithSubcommands(command, 'lvsctl'));
}

function listWithSubcommands(command: Command, parent: string): CommandHelp[] {
  const name = `${parent} ${command.name()}`;
  // `visibleCommands` adds commander's own `help` command, which is not in `commands`.
  const visible = command.createHelp().visibleCommands(command);
  const subcommands = command.commands.filter((subcommand) => visible.includes(subcommand));
  return [readHelp(command, name), ...subcommands.flatMap((subcommand) => listWithSubcommands(subcommand, name))];
}

function readHelp(command: Command, name: string): CommandHelp {
  const help = command.createHelp();
  return {
    name,
    description: command.description(),
    usage: `${name} ${command.usage()}`,
    args: help
      .visibleArguments(command)
      .filter((argument) => help.argumentDescription(argument) !== '')
      .map((argument) => [argument.name(), help.argumentDescription(argument)]),
    options: command.options
      .filter(({ hidden }) => !hidden)
      .map((option) => [option.flags, help.optionDescription(option)]),
    footer: readHelpFooter(command),
  };
}

/** Returns the notes and examples of `addHelpText`. commander exposes them only by printing the whole help. */
function readHelpFooter(command: Command): string {
  const parts: string[] = [];
  command.configureHelp({ formatHelp: () => '' }).configureOutput({ writeOut: (text) => parts.push(text) });
  command.outputHelp();
  return parts.join('').replaceAll(/^\n+|\n+$/g, '');
}
