/** Ansible's INI inventories: `[group]` with a host a line, `[group:vars]`, `[group:children]`. */

import type { Raw } from '../../model/config/parser/raw-tree.ts';
import type { Finding } from '../../model/config/problem.ts';
import { closest } from '../../model/config/suggest-name.ts';
import { checkVariable } from './connection-variables.ts';
import { expandHosts } from './host-range.ts';
import { type IniWord, iniWords } from './ini-tokenizer.ts';
import { addHost, type Gathered, groupNamed, setGroupVariable } from './parsed-inventory.ts';
import { iniValue } from './python-literal.ts';

interface Section {
  readonly group: string;
  readonly kind: string;
}

/** One line without the blanks around it. */
interface Line {
  readonly text: string;
  readonly line: number;
  readonly column: number;
}

interface Reading {
  readonly file: string;
  readonly into: Gathered;
  readonly findings: Finding[];
  /** Groups that were only mentioned, and where: they have to be somewhere. */
  readonly mentioned: { readonly name: string; readonly line: Line; readonly message: string }[];
  readonly declared: Set<string>;
}

/** @returns what is wrong with the file */
export function readIniInventory(text: string, file: string, into: Gathered): readonly Finding[] {
  const reading: Reading = { file, into, findings: [], mentioned: [], declared: new Set(into.groups.keys()) };
  let section: Section = { group: 'ungrouped', kind: 'hosts' };
  for (const [index, whole] of text.split(/\r?\n/).entries()) {
    const line = { text: whole.trim(), line: index + 1, column: whole.search(/\S/) + 1 };
    if (line.text === '' || /^[#;]/.test(line.text)) continue;
    if (line.text.startsWith('[') && !/^\[[^\]]*\]:\d/.test(line.text)) section = readHeader(line, reading) ?? section;
    else LINES[section.kind]?.(line, section.group, reading);
  }
  for (const { name, line, message } of reading.mentioned) {
    if (reading.declared.has(name)) continue;
    refuse(line, 0, message, `[${name}] somewhere`, reading, closest(name, reading.declared));
  }
  return reading.findings;
}

function refuse(
  { line, column }: Line,
  at: number,
  message: string,
  expected: string | null,
  { findings }: Reading,
  suggestion: string | null = null,
): void {
  findings.push({ line, column: column + at, path: '', message, expected, suggestion, severity: 'error' });
}

const LINES: Readonly<Record<string, (line: Line, group: string, reading: Reading) => void>> = {
  hosts: readHostLine,
  vars: readVariable,
  children: readChild,
};
const KINDS = Object.keys(LINES);

function readHeader(line: Line, reading: Reading): Section | null {
  const [, group, kind = 'hosts'] = /^\[([^:\]\s]+)(?::(\w+))?\]\s*(?:#.*)?$/.exec(line.text) ?? [];
  if (group === undefined) {
    refuse(
      line,
      0,
      `'${line.text}' is no section`,
      '[GROUP], [GROUP:vars] or [GROUP:children], without blanks',
      reading,
    );
    return null;
  }
  if (!KINDS.includes(kind)) {
    const message = `a group has no section '${kind}'`;
    refuse(line, group.length + 2, message, 'one of hosts, vars, children', reading, closest(kind, KINDS));
  }
  groupNamed(group, reading.into);
  if (kind === 'vars') {
    reading.mentioned.push({ name: group, line, message: `[${group}:vars] is about a group that is not there` });
  } else reading.declared.add(group);
  return { group, kind };
}

function readVariable(line: Line, group: string, reading: Reading): void {
  const end = line.text.indexOf('=');
  if (end < 1) {
    const hint = /^[\w-]+:\s/.test(line.text) ? ': KEY: VALUE is the YAML form' : '';
    refuse(line, 0, `'${line.text}' is no variable${hint}`, 'KEY=VALUE', reading);
    return;
  }
  const name = line.text.slice(0, end).trim();
  const value = iniValue(line.text.slice(end + 1).trim());
  check(name, value, line, end + 1, reading);
  setGroupVariable(groupNamed(group, reading.into), name, value);
}

function readChild(line: Line, parent: string, reading: Reading): void {
  const name = /^([^:\]\s]+)\s*(?:#.*)?$/.exec(line.text)?.[1];
  if (name === undefined) {
    refuse(line, 0, `'${line.text}' is no group`, `the name of a group, alone on its line`, reading);
    return;
  }
  reading.mentioned.push({ name, line, message: `there is no group '${name}'` });
  groupNamed(name, reading.into);
  const place = { file: reading.file, line: line.line, column: line.column };
  groupNamed(parent, reading.into).children.set(name, place);
}

function readHostLine(line: Line, group: string, reading: Reading): void {
  const words = iniWords(line.text);
  if ('openAt' in words) {
    refuse(line, words.openAt, 'a quote is not closed', null, reading);
    return;
  }
  const [pattern, ...settings] = words;
  if (pattern === undefined) return;
  const hosts = expandHosts(pattern.text);
  if ('because' in hosts) {
    refuse(line, 0, `'${pattern.text}' ${hosts.because}`, 'a host or a range such as web[01:50]', reading);
    return;
  }
  const vars = settings.flatMap((word) => readSetting(word, line, reading));
  if (hosts.port !== null) vars.unshift(['ansible_port', hosts.port]);
  for (const name of hosts.names) addHost(name, groupNamed(group, reading.into), vars, reading.into);
}

function readSetting({ text, at }: IniWord, line: Line, reading: Reading): [string, unknown][] {
  const end = text.indexOf('=');
  if (end < 1) {
    const expected = 'KEY=VALUE without blanks around the =, and quotes around a VALUE with blanks';
    refuse(line, at, `'${text}' is no variable of the host`, expected, reading);
    return [];
  }
  const [name, value] = [text.slice(0, end), iniValue(text.slice(end + 1))];
  check(name, value, line, at + end + 1, reading);
  return [[name, value]];
}

/** As if it stood in YAML, at its place. */
function check(name: string, value: unknown, line: Line, at: number, { findings }: Reading): void {
  const position = { line: line.line, column: line.column + at };
  const isScalar = value === null || ['string', 'number', 'boolean'].includes(typeof value);
  const placed = { path: name, position, keyPosition: position };
  const raw: Raw = isScalar
    ? { kind: 'scalar', ...placed, value: value as string | number | boolean | null, source: String(value ?? '') }
    : { kind: 'list', ...placed, items: [] };
  checkVariable(name, raw, findings);
}
