/** Renders docs/reference/cli.md from the command definitions that `--help` prints. */
import { COMMAND_GROUPS } from '../../src/controller/commands/command-list.ts';
import { type CommandHelp, EXIT_CODE_PRECEDENCE, type HelpRow, listCommandHelp, readRootHelp } from './command-help.ts';
import {
  escapeText,
  formatCode,
  formatHeadingLink,
  formatPage,
  formatTable,
  formatTextBlock,
  wrapText,
} from './markdown.ts';

const INTRODUCTION = `This page lists every command of lvsctl with its options and exit codes. \`lvsctl COMMAND --help\` and \`man lvsctl\`
print the same text.

Commands print data on stdout, and progress, warnings and errors on stderr. For \`--json\`, see
[JSON output](json-output.md).`;

export async function renderCliPage(): Promise<string> {
  const root = readRootHelp();
  const commands = await listCommandHelp();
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
    formatRows('Option', root.options),
    formatTextBlock(root.footer),
    EXIT_CODE_PRECEDENCE,
    ...commands.flatMap(renderCommand),
  ]);
}

function renderCommand({ name, description, usage, args, options, footer }: CommandHelp): string[] {
  return [
    `${'#'.repeat(name.split(' ').length)} ${name}`,
    wrapText(escapeText(description)),
    formatTextBlock(usage),
    formatRows('Argument', args),
    formatRows('Option', options),
    formatTextBlock(footer),
  ];
}

function formatRows(heading: string, rows: readonly HelpRow[]): string {
  return formatTable(
    [heading, 'Description'],
    rows.map(([term, description]) => [formatCode(term), escapeText(description)]),
  );
}
