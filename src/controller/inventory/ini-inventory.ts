/** Parses Ansible's INI inventory format: `[group]` with one host per line, `[group:vars]` and `[group:children]`. */

import type { Raw } from '../../model/config/parser/yaml-node-tree.ts';
import { suggestName } from '../../model/config/suggest-name.ts';
import type { Finding } from '../../model/config/validation-problem.ts';
import { checkConnectionVariable } from './connection-variables.ts';
import { expandHosts } from './host-range.ts';
import { type IniWord, splitIniWords } from './ini-tokenizer.ts';
import { addHost, getOrCreateGroup, type ParsedInventory, setGroupVariable } from './parsed-inventory.ts';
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
  readonly findings: Finding[];
  /** References to groups, with their positions. Each group must be declared somewhere in the inventory. */
  readonly references: { readonly name: string; readonly line: Line; readonly message: string }[];
  readonly declared: Set<string>;
}

/**
 * Parses an INI inventory file, and adds its hosts, groups and variables to `inventory`.
 * @returns the errors found in the file
 */
export function parseIniInventory(text: string, file: string, inventory: ParsedInventory): readonly Finding[] {
  const context: ParseContext = {
    file,
    inventory,
    findings: [],
    references: [],
    declared: new Set(inventory.groups.keys()),
  };
  let section: Section = { group: 'ungrouped', kind: 'hosts' };
  for (const [index, rawLine] of text.split(/\r?\n/).entries()) {
    const line = { text: rawLine.trim(), line: index + 1, column: rawLine.search(/\S/) + 1 };
    if (line.text === '' || /^[#;]/.test(line.text)) continue;
    if (line.text.startsWith('[') && !/^\[[^\]]*\]:\d/.test(line.text))
      section = parseSectionHeader(line, context) ?? section;
    else LINE_PARSERS[section.kind]?.(line, section.group, context);
  }
  for (const { name, line, message } of context.references) {
    if (context.declared.has(name)) continue;
    reportError(line, 0, message, `a [${name}] section`, context, suggestName(name, context.declared));
  }
  return context.findings;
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
      `invalid section header '${line.text}'`,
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
    reportError(line, 0, `invalid variable definition '${line.text}'${hint}`, 'KEY=VALUE', context);
    return;
  }
  const name = line.text.slice(0, end).trim();
  const value = parseIniValue(line.text.slice(end + 1).trim());
  checkIniVariable(name, value, line, end + 1, context);
  setGroupVariable(getOrCreateGroup(group, context.inventory), name, value);
}

function parseChildLine(line: Line, parent: string, context: ParseContext): void {
  const name = /^([^:\]\s]+)\s*(?:#.*)?$/.exec(line.text)?.[1];
  if (name === undefined) {
    reportError(line, 0, `invalid group name '${line.text}'`, 'one group name per line', context);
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
  const hosts = expandHosts(pattern.text);
  if ('because' in hosts) {
    reportError(line, 0, `'${pattern.text}' ${hosts.because}`, 'a host or a range such as web[01:50]', context);
    return;
  }
  const vars = settings.flatMap((word) => parseHostVariable(word, line, context));
  if (hosts.port !== null) vars.unshift(['ansible_port', hosts.port]);
  for (const name of hosts.names) addHost(name, getOrCreateGroup(group, context.inventory), vars, context.inventory);
}

function parseHostVariable({ text, at: offset }: IniWord, line: Line, context: ParseContext): [string, unknown][] {
  const end = text.indexOf('=');
  if (end < 1) {
    const expected = 'KEY=VALUE with no spaces around the =; quote a VALUE that contains spaces';
    reportError(line, offset, `invalid host variable '${text}'`, expected, context);
    return [];
  }
  const [name, value] = [text.slice(0, end), parseIniValue(text.slice(end + 1))];
  checkIniVariable(name, value, line, offset + end + 1, context);
  return [[name, value]];
}

/**
 * Validates a variable from an INI inventory. The value is wrapped as a YAML node with its position, so that INI and
 * YAML inventories use the same validation.
 */
function checkIniVariable(name: string, value: unknown, line: Line, offset: number, { findings }: ParseContext): void {
  const position = { line: line.line, column: line.column + offset };
  const isScalar = value === null || ['string', 'number', 'boolean'].includes(typeof value);
  const location = { path: name, position, keyPosition: position };
  const raw: Raw = isScalar
    ? { kind: 'scalar', ...location, value: value as string | number | boolean | null, source: String(value ?? '') }
    : { kind: 'list', ...location, items: [] };
  checkConnectionVariable(name, raw, findings);
}
