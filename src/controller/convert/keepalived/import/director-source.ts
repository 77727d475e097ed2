/** Parses everything that is known about one director: its keepalived.conf, its IPVS table and its host. */
import type { IpvsTable } from '../../ipvsadm/compare-tables.ts';
import { parseIpvsadmRules } from '../../ipvsadm/parse-rules.ts';
import { DEFAULT_SCRIPT_USER, getHostScriptUser } from './commands.ts';
import type { DirectorHost } from './director-host.ts';
import { findTemplateLine } from './foreign-formats.ts';
import type { ImportNotes } from './import-notes.ts';
import { type KeepalivedConfig, parseKeepalivedConfig } from './keepalived-config.ts';
import { reportKeepalivedControl, reportUnreadScripts } from './keepalived-control.ts';
import type { ConfEnvironment, SourceFile } from './preprocessor.ts';
import { parseStatements, type Statement } from './statement-parser.ts';

export interface DirectorSource {
  readonly name: string;
  readonly conf: SourceFile | null;
  readonly rules: readonly SourceFile[];
  readonly host: DirectorHost | null;
}

export interface ParsedDirector {
  readonly keepalived: KeepalivedConfig;
  readonly table: IpvsTable;
}

export function parseDirector(
  source: DirectorSource,
  environment: ConfEnvironment,
  notes: ImportNotes,
): ParsedDirector {
  const { name, conf, host } = source;
  const table = parseTable(source, notes);
  const statements = conf === null ? [] : parseConf(conf, environment, notes);
  reportKeepalivedControl(statements, name, host?.scriptLines ?? [], notes);
  if (host === null) reportUnreadScripts(statements, notes);
  const scriptUser = host === null ? DEFAULT_SCRIPT_USER : getHostScriptUser(host.keepalived.hasScriptUser);
  const defaults = { scriptUser, table: table.services, addresses: host?.addresses ?? [] };
  return { keepalived: parseKeepalivedConfig(statements, defaults, notes), table };
}

function parseConf(file: SourceFile, environment: ConfEnvironment, notes: ImportNotes): Statement[] {
  const line = findTemplateLine(file.text);
  if (line === undefined) return parseStatements(file, environment, notes);
  notes.add('wrong', { file: file.name, line }, 'this line', 'the file is a template; import the generated file');
  return [];
}

function parseTable({ name, rules, host }: DirectorSource, notes: ImportNotes): IpvsTable {
  const files = host === null ? rules : [{ name: `${name}:(ipvsadm -Sn)`, text: host.ipvs.text }];
  const parsed = files.map((file) => parseIpvsadmRules(file.name, file.text));
  for (const { at, rule, reason } of parsed.flatMap(({ errors }) => errors)) notes.add('wrong', at, rule, reason);
  return { services: parsed.flatMap(({ services }) => services), isComplete: host?.ipvs.isComplete ?? true };
}
