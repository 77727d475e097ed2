/** Renders docs/reference/cli.md from the command definitions that `--help` prints. */
import type { Command } from 'commander';
import { CATALOGUE, COMMAND_GROUPS } from '../../src/controller/commands/command-list.ts';
import { rootCommand } from '../../src/controller/commands/root-command.ts';
import {
  escapeText,
  formatCode,
  formatHeadingLink,
  formatPage,
  formatTable,
  formatTextBlock,
  wrapText,
} from './markdown.ts';

const INTRODUCTION = `This page lists every command of lvsctl with its options and exit codes. \`lvsctl COMMAND --help\` prints the same text.

Commands print data on stdout, and progress, warnings and errors on stderr. For \`--json\`, see
[JSON output](json-output.md).`;

const EXIT_CODE_PRECEDENCE = `If hosts have different outcomes, the first code in this order wins: 130, 1, 7, 6, 5, 3, 2 (a host failed), 4,
2 (changes found), 0.`;

export async function renderCliPage(): Promise<string> {
  const root = rootCommand();
  const commands = await Promise.all(CATALOGUE.map(({ load }) => load()));
  const summaries = COMMAND_GROUPS.map((group) =>
    formatTable(
      [group.task, 'Purpose'],
      group.commands.map(({ name, summary }) => [formatHeadingLink(`lvsctl ${name}`, name), summary]),
    ),
  );
  return formatPage('Command line', 'src/controller/commands', [
    INTRODUCTION,
    ...summaries,
    '## Global options and exit codes',
    formatOptions(root),
    formatTextBlock(readHelpFooter(root)),
    EXIT_CODE_PRECEDENCE,
    ...commands.flatMap((command) => renderCommand(command, 'lvsctl', '##')),
  ]);
}

function renderCommand(command: Command, parent: string, headingMark: string): string[] {
  const name = `${parent} ${command.name()}`;
  // `visibleCommands` adds commander's own `help` command, which is not in `commands`.
  const visible = command.createHelp().visibleCommands(command);
  const subcommands = command.commands.filter((subcommand) => visible.includes(subcommand));
  return [
    `${headingMark} ${name}`,
    wrapText(escapeText(command.description())),
    formatTextBlock(`${name} ${command.usage()}`),
    formatArguments(command),
    formatOptions(command),
    formatTextBlock(readHelpFooter(command)),
    ...subcommands.flatMap((subcommand) => renderCommand(subcommand, name, `${headingMark}#`)),
  ];
}

function formatArguments(command: Command): string {
  const help = command.createHelp();
  const rows = help
    .visibleArguments(command)
    .filter((argument) => help.argumentDescription(argument) !== '')
    .map((argument) => [formatCode(argument.name()), escapeText(help.argumentDescription(argument))]);
  return formatTable(['Argument', 'Description'], rows);
}

function formatOptions(command: Command): string {
  const help = command.createHelp();
  const rows = command.options
    .filter(({ hidden }) => !hidden)
    .map((option) => [formatCode(option.flags), escapeText(help.optionDescription(option))]);
  return formatTable(['Option', 'Description'], rows);
}

/** Returns the notes and examples of `addHelpText`. commander exposes them only by printing the whole help. */
function readHelpFooter(command: Command): string {
  const parts: string[] = [];
  command.configureHelp({ formatHelp: () => '' }).configureOutput({ writeOut: (text) => parts.push(text) });
  command.outputHelp();
  return parts.join('').replaceAll(/^\n+|\n+$/g, '');
}
