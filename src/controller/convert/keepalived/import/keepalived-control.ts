/**
 * Finds commands that stop or start keepalived. Such a command is a common way to force a failover. After a migration,
 * stopping keepalived moves no VIP, and starting it would run two VRRP daemons.
 */
import { findKeepalivedCall } from '../../../../model/keepalived-calls.ts';
import type { ScriptLine } from '../../../host/facts/keepalived.ts';
import type { Origin } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';

const COMMAND_KEYWORD = /^(script|misc_path|notify(_[a-z_]+)?|quorum_up|quorum_down)$/;

function listCommands(statements: readonly Statement[]): Statement[] {
  return statements.flatMap((statement) =>
    COMMAND_KEYWORD.test(statement.words[0] ?? '') ? [statement] : listCommands(statement.block ?? []),
  );
}

/** Lists the absolute paths in all commands. A script may be an argument of its interpreter. */
export function listCommandPaths(statements: readonly Statement[]): string[] {
  return [...new Set(listCommands(statements).flatMap(({ text }) => text.match(/(?<=[\s"'])\/[^\s"'\\;&|]+/g) ?? []))];
}

const REASON =
  'lvs-agent replaces keepalived, so this no longer causes a failover; track a script that fails instead (`track.scripts`)';

/** @param scriptLines - the lines that mention keepalived in the director's scripts */
export function reportKeepalivedControl(
  statements: readonly Statement[],
  director: string,
  scriptLines: readonly ScriptLine[],
  notes: ImportNotes,
): void {
  const lines: { readonly at: Origin; readonly text: string }[] = [
    ...listCommands(statements),
    ...scriptLines.map(({ path, line, text }) => ({ at: { file: `${director}:${path}`, line }, text })),
  ];
  for (const { at, text } of lines) {
    const command = findKeepalivedCall(text);
    if (command !== undefined) notes.add('lost', at, command, REASON, 'controls-keepalived');
  }
}

/** Without access to the director, an import cannot look into the scripts. */
export function reportUnreadScripts(statements: readonly Statement[], notes: ImportNotes): void {
  const [first] = listCommands(statements).filter(({ text }) =>
    /\.(sh|py|pl)\b|\/(etc|opt|local|root|home)\//.test(text),
  );
  const reason =
    'if a script stops keepalived, it no longer causes a failover; `lvsctl plan` reads the scripts on the directors and names such a line';
  if (first !== undefined) notes.add('decide', first.at, 'scripts on the director', reason);
}
