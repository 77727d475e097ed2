/** Ansible's YAML inventories: groups by name, each with hosts, vars and children. */

import { type Raw, type RawMap, shown, wrong } from '../../model/config/parser/raw-tree.ts';
import { readDocument } from '../../model/config/parser/yaml-document.ts';
import type { Finding } from '../../model/config/problem.ts';
import { closest } from '../../model/config/suggest-name.ts';
import { checkVariable } from './connection-variables.ts';
import { expandHosts } from './host-range.ts';
import { addHost, type Gathered, type Group, groupNamed, setGroupVariable } from './parsed-inventory.ts';

interface Reading {
  readonly file: string;
  readonly into: Gathered;
  readonly findings: Finding[];
}

/** @returns what is wrong with the file */
export function readYamlInventory(text: string, file: string, into: Gathered): readonly Finding[] {
  const { root, findings } = readDocument(text, 'ansible');
  const reading: Reading = { file, into, findings: [...findings] };
  if (root !== null && findings.length === 0) readRoot(root, reading);
  return reading.findings;
}

const EXPECTED_ROOT = 'groups by name, such as all: { hosts: …, vars: …, children: … }';

function readRoot(root: Raw, reading: Reading): void {
  if (root.kind !== 'map') {
    reading.findings.push(wrong(root, `${shown(root)} is no inventory`, EXPECTED_ROOT));
    return;
  }
  const plugin = root.entries.get('plugin');
  if (plugin !== undefined) {
    const message = `this is the configuration of the inventory plugin ${shown(plugin)}, which only Ansible runs`;
    const expected = `an inventory; make one with: ansible-inventory -i ${reading.file} --list --yaml > hosts.yaml`;
    reading.findings.push(wrong(atKey(plugin), message, expected));
    return;
  }
  for (const [name, raw] of root.entries) readGroup(name, raw, reading);
}

const SECTIONS = ['hosts', 'vars', 'children'];

function isNothing(raw: Raw): boolean {
  return raw.kind === 'scalar' && raw.value === null;
}

function readGroup(name: string, raw: Raw, reading: Reading): void {
  const group = groupNamed(name, reading.into);
  if (isNothing(raw)) return;
  if (raw.kind !== 'map') {
    reading.findings.push(wrong(raw, `${shown(raw)} is no group`, 'a mapping with hosts, vars and children'));
    return;
  }
  for (const [section, child] of raw.entries) {
    if (!SECTIONS.includes(section)) {
      const expected = 'one of hosts, vars, children';
      const message = `unknown key '${section}' in group '${name}'`;
      reading.findings.push(wrong(atKey(child), message, expected, closest(section, SECTIONS)));
    } else if (child.kind === 'map') readSection(section, child, group, reading);
    else if (!isNothing(child)) readWord(section, child, group, reading);
  }
}

/** `hosts: web1` is `hosts: { web1: }`. */
function readWord(section: string, raw: Raw, group: Group, reading: Reading): void {
  if (section !== 'vars' && raw.kind === 'scalar' && typeof raw.value === 'string') {
    const position = raw.position;
    const nothing: Raw = { ...raw, keyPosition: position, value: null, source: '' };
    readSection(section, { ...raw, kind: 'map', entries: new Map([[raw.source, nothing]]) }, group, reading);
    return;
  }
  const expected = `a mapping of ${section}; each ends with a colon`;
  reading.findings.push(wrong(raw, `${shown(raw)} does not fit here`, expected));
}

function readSection(section: string, raw: RawMap, group: Group, reading: Reading): void {
  if (section === 'vars') {
    for (const [name, value] of readVars(raw, reading.findings)) setGroupVariable(group, name, value);
  } else if (section === 'hosts') {
    readHosts(raw, group, reading);
  } else {
    for (const [inner, below] of raw.entries) {
      readGroup(inner, below, reading);
      group.children.set(inner, { file: reading.file, ...atKey(below).position });
    }
  }
}

/** The same value, found where its key stands. */
function atKey(raw: Raw): Raw {
  return { ...raw, position: raw.keyPosition ?? raw.position };
}

export function readVars(raw: RawMap, findings: Finding[]): Map<string, unknown> {
  for (const [name, value] of raw.entries) checkVariable(name, value, findings);
  return new Map([...raw.entries].map(([name, value]) => [name, plain(value)]));
}

function readHosts(raw: RawMap, group: Group, reading: Reading): void {
  for (const [pattern, child] of raw.entries) {
    const { names, port } = namesOf(pattern, child, reading.findings);
    const vars = child.kind === 'map' ? readVars(child, reading.findings) : new Map<string, unknown>();
    const own = port === null ? vars : new Map([['ansible_port', port], ...vars]);
    for (const name of names) addHost(name, group, own, reading.into);
  }
}

const NO_HOSTS = { names: [], port: null };

/** The hosts that an entry stands for; none when it is wrong. */
function namesOf(pattern: string, child: Raw, findings: Finding[]) {
  if (/[\s=]/.test(pattern)) {
    const expected = 'the YAML form: NAME: { ansible_host: 192.0.2.1 }';
    findings.push(wrong(atKey(child), `'${pattern}' is the INI form of an inventory`, expected));
    return NO_HOSTS;
  }
  if (child.kind !== 'map' && !isNothing(child)) {
    const hint = child.kind === 'scalar' && child.source.includes('=') ? ': key=value is the INI form' : '';
    const expected = 'nothing, or a mapping of variables';
    findings.push(wrong(child, `${shown(child)} does not fit behind a host${hint}`, expected));
    return NO_HOSTS;
  }
  const hosts = expandHosts(pattern);
  if (!('because' in hosts)) return hosts;
  findings.push(wrong(atKey(child), `'${pattern}' ${hosts.because}`, 'a host or a range such as web[01:50]'));
  return NO_HOSTS;
}

/** A Raw as plain JSON; own properties only, whatever the keys are called. */
function plain(raw: Raw): unknown {
  if (raw.kind === 'scalar') return raw.value;
  if (raw.kind === 'list') return raw.items.map(plain);
  return Object.fromEntries([...raw.entries].map(([key, value]) => [key, plain(value)]));
}
