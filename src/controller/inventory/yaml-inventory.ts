/** Parses Ansible's YAML inventory format: a mapping of groups, each with `hosts`, `vars` and `children`. */

import { toAnsibleValue } from '../../model/config/parser/ansible-values.ts';
import { parseYamlDocument } from '../../model/config/parser/yaml-document.ts';
import { createNodeError, type Raw, type RawMap } from '../../model/config/parser/yaml-node-tree.ts';
import { suggestName } from '../../model/config/suggest-name.ts';
import { hasTooManyErrors, type RawProblem } from '../../model/config/validation-problem.ts';
import { INPUT_LIMITS } from '../../model/input-limits.ts';
import { expandHosts } from './host-range.ts';
import { hideValues } from './inventory-error.ts';
import { enforceLimit } from './inventory-limits.ts';
import {
  addHosts,
  type Decrypt,
  getOrCreateGroup,
  type InventoryGroup,
  type ParsedInventory,
  setGroupVariable,
  toLiteralTemplate,
  type Variable,
} from './parsed-inventory.ts';

interface ParseContext {
  readonly file: string;
  readonly inventory: ParsedInventory;
  readonly findings: RawProblem[];
  /** Entries that Ansible skips with a warning. */
  readonly skipped: RawProblem[];
  hasSection: boolean;
}

/**
 * Parses a YAML inventory file and adds its groups and hosts to `inventory`.
 * @returns the errors found in the file
 */
export function parseYamlInventory(text: string, file: string, inventory: ParsedInventory): readonly RawProblem[] {
  enforceLimit('hosts', estimateHosts(text));
  const { root, findings } = parseYamlDocument(text, 'inventory');
  const context: ParseContext = { file, inventory, findings: [...findings], skipped: [], hasSection: false };
  if (root !== null && findings.every(({ severity }) => severity !== 'error')) parseRoot(root, context);
  // A file in which everything would be skipped is not an inventory.
  const severity = context.hasSection ? 'warning' : 'error';
  const skipped = context.skipped.map((finding): RawProblem => ({ ...finding, severity }));
  // A key can hold a password if it is written in INI syntax.
  return [...context.findings, ...skipped].map((finding) => ({ ...finding, path: hideValues(finding.path) }));
}

/** Counts the names under `hosts:` by their indentation, because parsing too many hosts would take several seconds. */
function estimateHosts(text: string): number {
  const names = new Set<string>();
  let section: { readonly indent: number; inner?: number } | null = null;
  for (const [, { length: indent } = '', key = ''] of text.matchAll(/^( *)([^\s#][^\s]*):(?=\s|$)/gm)) {
    if (section === null || indent <= section.indent) section = /^"?hosts"?$/.test(key) ? { indent } : null;
    else {
      section.inner ??= indent;
      if (indent === section.inner && names.add(key).size > INPUT_LIMITS.inventoryHosts) break;
    }
  }
  return names.size;
}

const EXPECTED_ROOT = 'a mapping of groups, such as all: { hosts: …, vars: …, children: … }';

function parseRoot(root: Raw, context: ParseContext): void {
  if (root.kind !== 'map') {
    context.findings.push(createNodeError(root, `${describeKind(root)} is not a valid inventory`, EXPECTED_ROOT));
    return;
  }
  for (const [name, raw] of root.entries) parseGroup(name, raw, context);
}

const MAX_SKIPPED = 2_000;
const SECTIONS = ['hosts', 'vars', 'children'];

function isNull(raw: Raw): boolean {
  return raw.kind === 'scalar' && raw.value === null;
}

function parseGroup(name: string, raw: Raw, context: ParseContext): void {
  const group = getOrCreateGroup(name, context.inventory);
  if (isNull(raw)) return;
  if (raw.kind !== 'map') {
    context.skipped.push(
      createNodeError(raw, `${describeKind(raw)} is not a valid group`, 'a mapping with hosts, vars and children'),
    );
    return;
  }
  for (const [section, child] of raw.entries) {
    if (!SECTIONS.includes(section)) reportUnknownSection(name, section, child, context);
    else if (child.kind === 'map') parseSection(section, child, group, context);
    else if (!isNull(child)) parseScalarSection(section, child, group, context);
  }
}

function reportUnknownSection(group: string, section: string, raw: Raw, { findings, skipped }: ParseContext): void {
  if (hasTooManyErrors(findings)) return;
  const suggestion = suggestName(section, SECTIONS);
  const message = `unknown key '${hideValues(section)}' in group '${group}'`;
  const finding = createNodeError(atKey(raw), message, 'one of hosts, vars, children', suggestion);
  // A misspelt section would lose hosts or settings, so it is always an error. So are the keys of a foreign file.
  (suggestion === null && skipped.length < MAX_SKIPPED ? skipped : findings).push(finding);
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
  context.findings.push(createNodeError(raw, `${describeKind(raw)} is not valid here`, expected));
}

function parseSection(section: string, raw: RawMap, group: InventoryGroup, context: ParseContext): void {
  context.hasSection = true;
  if (section === 'vars') {
    for (const variable of parseVars(raw, context.file)) setGroupVariable(group, variable);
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

/** Describes a value without quoting it, because a misplaced value may be a password. */
export function describeKind(raw: Raw): string {
  if (raw.kind !== 'scalar') return raw.kind === 'map' ? 'a mapping' : 'a list';
  return raw.value === null ? 'an empty value' : typeof raw.value === 'string' ? 'text' : `a ${typeof raw.value}`;
}

export function parseVars(raw: RawMap, file: string): Variable[] {
  return [...raw.entries].map(([name, value]) => ({
    file,
    ...value.position,
    name,
    isEncrypted: hasVaultTag(value),
    read: (decrypt) => toAnsibleValue(resolveTags(value, decrypt)),
  }));
}

function parseHosts(raw: RawMap, group: InventoryGroup, { file, findings, inventory }: ParseContext): void {
  for (const [pattern, child] of raw.entries) {
    const { names, port } = expandHostEntry(pattern, child, findings);
    const vars = child.kind === 'map' ? parseVars(child, file) : [];
    addHosts(names, group, { place: { file, ...atKey(child).position }, port, vars }, inventory);
  }
}

const NO_HOSTS = { names: [], port: null };

/** Expands one entry of a `hosts` section into hosts. Returns no hosts if the entry is invalid. */
function expandHostEntry(pattern: string, child: Raw, findings: RawProblem[]) {
  if (/[\s=]/.test(pattern)) {
    const expected = 'YAML syntax: NAME: { ansible_host: 192.0.2.1 }';
    findings.push(
      createNodeError(atKey(child), `'${hideValues(pattern)}' is INI syntax, but this file is read as YAML`, expected),
    );
    return NO_HOSTS;
  }
  if (child.kind === 'list' ? child.items.length > 0 : child.kind === 'scalar' && child.value) {
    const hint = child.kind === 'scalar' && child.source.includes('=') ? ': key=value is INI syntax' : '';
    const expected = 'a mapping of variables, which may be left out';
    findings.push(createNodeError(child, `${describeKind(child)} is not a valid value for a host${hint}`, expected));
    return NO_HOSTS;
  }
  const hosts = expandHosts(pattern);
  if (!('because' in hosts)) return hosts;
  findings.push(
    createNodeError(atKey(child), `'${pattern.slice(0, 80)}' ${hosts.because}`, 'a host or a range such as web[01:50]'),
  );
  return NO_HOSTS;
}

function hasVaultTag(raw: Raw): boolean {
  if (raw.kind === 'scalar') return raw.tag === 'vault';
  return (raw.kind === 'list' ? raw.items : [...raw.entries.values()]).some(hasVaultTag);
}

/** Decrypts the values that are tagged `!vault`, and protects them and those tagged `!unsafe` from expansion. */
function resolveTags(raw: Raw, decrypt: Decrypt, isInUnsafe = false): Raw {
  const isUnsafe = isInUnsafe || raw.tag === 'unsafe';
  const resolve = (child: Raw): Raw => resolveTags(child, decrypt, isUnsafe);
  if (raw.kind === 'list') return { ...raw, items: raw.items.map(resolve) };
  if (raw.kind === 'map')
    return { ...raw, entries: new Map([...raw.entries].map(([key, value]) => [key, resolve(value)])) };
  if (raw.tag === 'vault') return { ...raw, value: toLiteralTemplate(decrypt(String(raw.value))) };
  return isUnsafe && typeof raw.value === 'string' ? { ...raw, value: toLiteralTemplate(raw.value) } : raw;
}
