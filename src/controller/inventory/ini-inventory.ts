/** Parses Ansible's INI inventory format: `[group]` with one host per line, `[group:vars]` and `[group:children]`. */

import { suggestName } from '../../model/config/suggest-name.ts';
import type { RawProblem } from '../../model/config/validation-problem.ts';
import { INPUT_LIMITS } from '../../model/input-limits.ts';
import { expandHosts } from './host-range.ts';
import { type IniWord, splitIniWords } from './ini-tokenizer.ts';
import { hideValues } from './inventory-error.ts';
import { enforceLimit } from './inventory-limits.ts';
import {
  addHosts,
  getOrCreateGroup,
  type ParsedInventory,
  setGroupVariable,
  type Variable,
} from './parsed-inventory.ts';
import { parseIniValue } from './python-literal.ts';

interface Section {
  readonly group: string;
  readonly kind: string;
}

/** One line of the file, without leading and trailing whitespace. */
interface Line {
  readonly text: string;
  readonly line: number;
  readonly column: number;
}

interface ParseContext {
  readonly file: string;
  readonly inventory: ParsedInventory;
  readonly findings: RawProblem[];
  /** References to groups, with their positions. Each group must be declared somewhere in the inventory. */
  readonly references: { readonly name: string; readonly line: Line; readonly message: string }[];
  readonly declared: Set<string>;
  variables: number;
}

/** After this many errors, the file is probably not an inventory. */
const MAX_FINDINGS = 20;

/**
 * Parses an INI inventory file, and adds its hosts, groups and variables to `inventory`.
 * @returns the errors found in the file
 */
export function parseIniInventory(text: string, file: string, inventory: ParsedInventory): readonly RawProblem[] {
  const context: ParseContext = {
    file,
    inventory,
    findings: [],
    references: [],
    declared: new Set(inventory.groups.keys()),
    variables: 0,
  };
  let section: Section = { group: 'ungrouped', kind: 'hosts' };
  for (const [index, rawLine] of splitLines(text).entries()) {
    if (hasTooManyErrors(context)) return context.findings;
    enforceLimit('characters in a line', rawLine.length);
    const line = { text: rawLine.trim(), line: index + 1, column: rawLine.search(/\S/) + 1 };
    if (line.text === '' || /^[#;]/.test(line.text)) continue;
    if (line.text.startsWith('[') && !/^\[[^\]]*\]:\d/.test(line.text))
      section = parseSectionHeader(line, context) ?? section;
    else LINE_PARSERS[section.kind]?.(line, section.group, context);
  }
  checkReferences(context);
  return context.findings;
}

function checkReferences(context: ParseContext): void {
  for (const { name, line, message } of context.references) {
    if (context.declared.has(name)) continue;
    if (hasTooManyErrors(context)) break;
    reportError(line, 0, message, `a [${name}] section`, context, suggestName(name, context.declared));
  }
}

function splitLines(text: string): string[] {
  const lines = text.split(/\r?\n/, INPUT_LIMITS.lines + 2);
  enforceLimit('lines', lines.length - 1);
  return lines;
}

function hasTooManyErrors({ findings }: ParseContext): boolean {
  return findings.length >= MAX_FINDINGS && findings.some(({ severity }) => severity === 'error');
}

function reportError(
  { line, column }: Line,
  offset: number,
  message: string,
  expected: string | null,
  { findings }: ParseContext,
  suggestion: string | null = null,
): void {
  findings.push({ line, column: column + offset, path: '', message, expected, suggestion, severity: 'error' });
}

const LINE_PARSERS: Readonly<Record<string, (line: Line, group: string, context: ParseContext) => void>> = {
  hosts: parseHostLine,
  vars: parseVariableLine,
  children: parseChildLine,
};
const SECTION_KINDS = Object.keys(LINE_PARSERS);

function parseSectionHeader(line: Line, context: ParseContext): Section | null {
  const [, group, kind = 'hosts'] = /^\[([^:\]\s]+)(?::(\w+))?\]\s*(?:#.*)?$/.exec(line.text) ?? [];
  if (group === undefined) {
    reportError(
      line,
      0,
      `invalid section header '${line.text.includes('=') ? hideValues(line.text) : line.text.slice(0, 80)}'`,
      '[GROUP], [GROUP:vars] or [GROUP:children], without spaces',
      context,
    );
    return null;
  }
  if (!SECTION_KINDS.includes(kind)) {
    const message = `unknown section type '${kind}'`;
    reportError(
      line,
      group.length + 2,
      message,
      'one of hosts, vars, children',
      context,
      suggestName(kind, SECTION_KINDS),
    );
  }
  getOrCreateGroup(group, context.inventory);
  if (kind === 'vars') {
    context.references.push({ name: group, line, message: `[${group}:vars] refers to a group that is not defined` });
  } else context.declared.add(group);
  return { group, kind };
}

function parseVariableLine(line: Line, group: string, context: ParseContext): void {
  const end = line.text.indexOf('=');
  if (end < 1) {
    const hint = /^[\w-]+:\s/.test(line.text) ? ': KEY: VALUE is YAML syntax' : '';
    reportError(line, 0, `invalid variable definition${hint}`, 'KEY=VALUE', context);
    return;
  }
  const [name, value] = [line.text.slice(0, end).trim(), line.text.slice(end + 1).trim()];
  setGroupVariable(getOrCreateGroup(group, context.inventory), createVariable(name, value, line, end + 1, context));
}

function parseChildLine(line: Line, parent: string, context: ParseContext): void {
  const name = /^([^:=\]\s]+)\s*(?:#.*)?$/.exec(line.text)?.[1];
  if (name === undefined) {
    reportError(line, 0, `invalid group name '${hideValues(line.text)}'`, 'one group name per line', context);
    return;
  }
  context.references.push({ name, line, message: `group '${name}' is not defined` });
  getOrCreateGroup(name, context.inventory);
  const place = { file: context.file, line: line.line, column: line.column };
  getOrCreateGroup(parent, context.inventory).children.set(name, place);
}

function parseHostLine(line: Line, group: string, context: ParseContext): void {
  const words = splitIniWords(line.text);
  if ('openAt' in words) {
    reportError(line, words.openAt, 'missing closing quote', null, context);
    return;
  }
  const [pattern, ...settings] = words;
  if (pattern === undefined) return;
  if (pattern.text.includes('=')) {
    const message = `'${hideValues(pattern.text)}' is a variable without a host, and is ignored`;
    const position = { line: line.line, column: line.column };
    const expected = `variables in a [${group}:vars] section`;
    if (context.findings.length < MAX_FINDINGS)
      context.findings.push({ ...position, path: '', message, expected, suggestion: null, severity: 'warning' });
    return;
  }
  const hosts = expandHosts(pattern.text);
  if ('because' in hosts) {
    reportError(
      line,
      0,
      `'${pattern.text.slice(0, 80)}' ${hosts.because}`,
      'a host or a range such as web[01:50]',
      context,
    );
    return;
  }
  const vars = settings.flatMap((word) => parseHostVariable(word, line, context));
  const entry = { place: { file: context.file, line: line.line, column: line.column }, port: hosts.port, vars };
  addHosts(hosts.names, getOrCreateGroup(group, context.inventory), entry, context.inventory);
}

function parseHostVariable({ text, at: offset }: IniWord, line: Line, context: ParseContext): Variable[] {
  const end = text.indexOf('=');
  if (end < 1) {
    const expected = 'KEY=VALUE with no spaces around the =; quote a VALUE that contains spaces';
    // The word may be the second half of a password, so it is not quoted.
    if (!hasTooManyErrors(context)) reportError(line, offset, 'invalid host variable', expected, context);
    return [];
  }
  return [createVariable(text.slice(0, end), text.slice(end + 1), line, offset + end + 1, context)];
}

function createVariable(name: string, text: string, line: Line, offset: number, context: ParseContext): Variable {
  context.variables += 1;
  enforceLimit('variables', context.variables);
  return { file: context.file, line: line.line, column: line.column + offset, name, read: () => parseIniValue(text) };
}
