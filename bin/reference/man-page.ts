/** Renders the man page lvsctl(1) from the command definitions that `--help` prints. */
import { COMMAND_GROUPS } from '../../src/controller/commands/command-list.ts';
import { type CommandHelp, EXIT_CODE_PRECEDENCE, type HelpRow, listCommandHelp, readRootHelp } from './command-help.ts';

/** roff would read these characters as markup, or print typographic ones that a shell does not accept. */
const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\e',
  '-': '\\-',
  "'": '\\(aq',
  '`': '\\(ga',
  '^': '\\(ha',
  '~': '\\(ti',
};

/** The page has no date, so that two builds of one commit are equal. */
export async function renderManPage(version: string): Promise<string> {
  const root = readRootHelp();
  const lines = [
    `.TH LVSCTL 1 "" "lvsctl ${version}" "User Commands"`,
    '.nh',
    '.ad l',
    '.SH NAME',
    'lvsctl \\- deploy and operate a Linux Virtual Server cluster',
    '.SH SYNOPSIS',
    '\\fBlvsctl\\fR [options] \\fIcommand\\fR [arguments]',
    '.SH DESCRIPTION',
    escapeRoff(root.description),
    ...COMMAND_GROUPS.flatMap(({ task, commands }) => [
      `.SS ${escapeRoff(task)}`,
      ...commands.flatMap(({ name, summary }) => renderRow([name, summary], 14)),
    ]),
    '.SH OPTIONS',
    ...renderDetails(root),
    '.PP',
    escapeRoff(EXIT_CODE_PRECEDENCE),
    '.SH COMMANDS',
    ...(await listCommandHelp()).flatMap((command) => [
      `.SS ${escapeRoff(command.usage.trim())}`,
      escapeRoff(command.description),
      ...renderDetails(command),
    ]),
    '.SH SEE ALSO',
    'The manual starts at docs/README.md in the folder of the lvsctl package.',
    '.PP',
    '\\fBipvsadm\\fR(8), \\fBssh_config\\fR(5)',
  ];
  return `${lines.join('\n')}\n`;
}

function renderDetails({ args, options, footer }: CommandHelp): string[] {
  const rows = [...args, ...options].flatMap((row) => renderRow(row, 7));
  return footer === '' ? rows : [...rows, '.PP', '.nf', escapeRoff(footer), '.fi'];
}

function renderRow([term, description]: HelpRow, indent: number): string[] {
  return [`.TP ${indent}`, `\\fB${escapeRoff(term)}\\fR`, escapeRoff(description)];
}

function escapeRoff(text: string): string {
  const toUnicode = (character: string): string =>
    `\\[u${character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}]`;
  return text
    .replaceAll(/[\\'`^~-]|\P{ASCII}/gu, (character) => ESCAPES[character] ?? toUnicode(character))
    .replaceAll(/^\./gm, '\\&.');
}
