/**
 * Ansible's inventories → hosts with their groups and variables. Pure; every error has its place. Not read: what needs Ansible
 * itself, such as plugins and programs that print an inventory.
 */
import { type Problem, sortFindings } from '../../model/config/problem.ts';
import type { Inventory } from './host.ts';
import { parseIniInventory } from './ini-inventory.ts';
import { createParsedInventory } from './parsed-inventory.ts';
import { assembleInventory } from './variable-precedence.ts';
import { indexVarsFiles, type VarsFile } from './vars-files.ts';
import { parseYamlInventory } from './yaml-inventory.ts';

export interface InventoryFile {
  readonly path: string;
  readonly text: string;
}

export type LoadedInventory = { readonly inventory: Inventory } | { readonly problems: readonly Problem[] };

/** One file by itself. */
export function loadInventory(text: string, file: string): LoadedInventory {
  return loadInventories([{ path: file, text }], [], file);
}

/**
 * Several files are one inventory, the later winning.
 * @param vars files of group_vars and host_vars; those that concern no group and no host are not looked into
 * @param name what the inventory is called in messages
 */
export function loadInventories(
  files: readonly InventoryFile[],
  vars: readonly VarsFile[],
  name: string,
): LoadedInventory {
  const parsed = createParsedInventory();
  const problems = files.flatMap(({ path, text }) => {
    const scriptProblem = detectInventoryScript(text);
    const read = isYaml(text, path) ? parseYamlInventory : parseIniInventory;
    const findings = scriptProblem === null ? read(text, path, parsed) : [scriptProblem];
    return sortFindings(findings).map((finding) => ({ file: path, ...finding }));
  });
  return problems.length > 0 ? { problems } : assembleInventory(parsed, indexVarsFiles(vars), name);
}

/** By the name's ending, else by the first line that says something. */
function isYaml(text: string, path: string): boolean {
  if (/\.(?:ya?ml|json)$/.test(path)) return true;
  if (/\.(?:ini|cfg)$/.test(path)) return false;
  const first = text.split('\n').find((line) => /^\s*[^\s#;]/.test(line)) ?? '';
  return /^\s*(?:---|%|\{|(?:"[^"]*"|'[^']*'|[^\s:='"[]+)\s*:(?:\s|$))/.test(first);
}

function detectInventoryScript(text: string) {
  if (!text.startsWith('#!')) return null;
  const message = 'this is a program that prints an inventory, which only Ansible runs';
  const expected = 'an inventory; make one with: ansible-inventory -i FILE --list --yaml > hosts.yaml';
  return { line: 1, column: 1, path: '', message, expected, suggestion: null, severity: 'error' as const };
}
