/** Parses Ansible's YAML inventory format: a mapping of groups, each with `hosts`, `vars` and `children`. */

import { parseYamlDocument } from '../../model/config/parser/yaml-document.ts';
import { createNodeError, describeNode, type Raw, type RawMap } from '../../model/config/parser/yaml-node-tree.ts';
import { suggestName } from '../../model/config/suggest-name.ts';
import type { Finding } from '../../model/config/validation-problem.ts';
import { checkConnectionVariable } from './connection-variables.ts';
import { expandHosts } from './host-range.ts';
import {
  addHost,
  getOrCreateGroup,
  type InventoryGroup,
  type ParsedInventory,
  setGroupVariable,
} from './parsed-inventory.ts';

interface ParseContext {
  readonly file: string;
  readonly inventory: ParsedInventory;
  readonly findings: Finding[];
}

/**
 * Parses a YAML inventory file and adds its groups and hosts to `inventory`.
 * @returns the errors found in the file
 */
export function parseYamlInventory(text: string, file: string, inventory: ParsedInventory): readonly Finding[] {
  const { root, findings } = parseYamlDocument(text, 'ansible');
  const context: ParseContext = { file, inventory, findings: [...findings] };
  if (root !== null && findings.length === 0) parseRoot(root, context);
  return context.findings;
}

const EXPECTED_ROOT = 'a mapping of groups, such as all: { hosts: …, vars: …, children: … }';

function parseRoot(root: Raw, context: ParseContext): void {
  if (root.kind !== 'map') {
    context.findings.push(createNodeError(root, `${describeNode(root)} is not a valid inventory`, EXPECTED_ROOT));
    return;
  }
  const plugin = root.entries.get('plugin');
  if (plugin !== undefined) {
    const message = `this file configures the inventory plugin ${describeNode(plugin)}, but plugins are not supported`;
    const expected = `a static inventory; create one with: ansible-inventory -i ${context.file} --list --yaml > hosts.yaml`;
    context.findings.push(createNodeError(atKey(plugin), message, expected));
    return;
  }
  for (const [name, raw] of root.entries) parseGroup(name, raw, context);
}

const SECTIONS = ['hosts', 'vars', 'children'];

function isNull(raw: Raw): boolean {
  return raw.kind === 'scalar' && raw.value === null;
}

function parseGroup(name: string, raw: Raw, context: ParseContext): void {
  const group = getOrCreateGroup(name, context.inventory);
  if (isNull(raw)) return;
  if (raw.kind !== 'map') {
    context.findings.push(
      createNodeError(raw, `${describeNode(raw)} is not a valid group`, 'a mapping with hosts, vars and children'),
    );
    return;
  }
  for (const [section, child] of raw.entries) {
    if (!SECTIONS.includes(section)) {
      const expected = 'one of hosts, vars, children';
      const message = `unknown key '${section}' in group '${name}'`;
      context.findings.push(createNodeError(atKey(child), message, expected, suggestName(section, SECTIONS)));
    } else if (child.kind === 'map') parseSection(section, child, group, context);
    else if (!isNull(child)) parseScalarSection(section, child, group, context);
  }
}

/**
 * Parses a section of a group (`hosts`, `vars` or `children`) whose value is a scalar instead of a mapping. For
 * example, `hosts: web1` is short for `hosts: { web1: }`.
 */
function parseScalarSection(section: string, raw: Raw, group: InventoryGroup, context: ParseContext): void {
  if (section !== 'vars' && raw.kind === 'scalar' && typeof raw.value === 'string') {
    const position = raw.position;
    const nullValue: Raw = { ...raw, keyPosition: position, value: null, source: '' };
    parseSection(section, { ...raw, kind: 'map', entries: new Map([[raw.source, nullValue]]) }, group, context);
    return;
  }
  const expected = `a mapping of ${section}, with a colon after each name`;
  context.findings.push(createNodeError(raw, `${describeNode(raw)} is not valid here`, expected));
}

function parseSection(section: string, raw: RawMap, group: InventoryGroup, context: ParseContext): void {
  if (section === 'vars') {
    for (const [name, value] of parseVars(raw, context.findings)) setGroupVariable(group, name, value);
  } else if (section === 'hosts') {
    parseHosts(raw, group, context);
  } else {
    for (const [inner, below] of raw.entries) {
      parseGroup(inner, below, context);
      group.children.set(inner, { file: context.file, ...atKey(below).position });
    }
  }
}

/**
 * Returns a copy of the YAML node that has the position of the node's key, so that errors point at the key instead of
 * the value.
 */
function atKey(raw: Raw): Raw {
  return { ...raw, position: raw.keyPosition ?? raw.position };
}

export function parseVars(raw: RawMap, findings: Finding[]): Map<string, unknown> {
  for (const [name, value] of raw.entries) checkConnectionVariable(name, value, findings);
  return new Map([...raw.entries].map(([name, value]) => [name, toPlainValue(value)]));
}

function parseHosts(raw: RawMap, group: InventoryGroup, context: ParseContext): void {
  for (const [pattern, child] of raw.entries) {
    const { names, port } = expandHostEntry(pattern, child, context.findings);
    const vars = child.kind === 'map' ? parseVars(child, context.findings) : new Map<string, unknown>();
    const own = port === null ? vars : new Map([['ansible_port', port], ...vars]);
    for (const name of names) addHost(name, group, own, context.inventory);
  }
}

const NO_HOSTS = { names: [], port: null };

/** Expands one entry of a `hosts` section into hosts. Returns no hosts if the entry is invalid. */
function expandHostEntry(pattern: string, child: Raw, findings: Finding[]) {
  if (/[\s=]/.test(pattern)) {
    const expected = 'YAML syntax: NAME: { ansible_host: 192.0.2.1 }';
    findings.push(createNodeError(atKey(child), `'${pattern}' is INI syntax, but this file is read as YAML`, expected));
    return NO_HOSTS;
  }
  if (child.kind !== 'map' && !isNull(child)) {
    const hint = child.kind === 'scalar' && child.source.includes('=') ? ': key=value is INI syntax' : '';
    const expected = 'a mapping of variables, which may be left out';
    findings.push(createNodeError(child, `${describeNode(child)} is not a valid value for a host${hint}`, expected));
    return NO_HOSTS;
  }
  const hosts = expandHosts(pattern);
  if (!('because' in hosts)) return hosts;
  findings.push(createNodeError(atKey(child), `'${pattern}' ${hosts.because}`, 'a host or a range such as web[01:50]'));
  return NO_HOSTS;
}

/** Converts a YAML node to plain JSON. Every key becomes an own property, including `__proto__`. */
function toPlainValue(raw: Raw): unknown {
  if (raw.kind === 'scalar') return raw.value;
  if (raw.kind === 'list') return raw.items.map(toPlainValue);
  return Object.fromEntries([...raw.entries].map(([key, value]) => [key, toPlainValue(value)]));
}
