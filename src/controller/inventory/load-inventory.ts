/**
 * Loads Ansible inventories (INI or YAML) into hosts with their groups and variables. Does no I/O, and every error has
 * a file position. Inventory plugins and inventory scripts are not supported, because they need Ansible.
 */
import { type Problem, sortFindings } from '../../model/config/validation-problem.ts';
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

/** Loads a single inventory file, without group_vars or host_vars. */
export function loadInventory(text: string, file: string): LoadedInventory {
  return loadInventories([{ path: file, text }], [], file);
}

/**
 * Merges several files into one inventory. Later files override earlier ones.
 * @param vars files from group_vars and host_vars; files that match no group or host are not parsed
 * @param name the name of the inventory in error messages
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

/**
 * Whether an inventory file is YAML and not INI. The file extension decides. If the extension is unknown, the first
 * line that is neither blank nor a comment decides.
 */
function isYaml(text: string, path: string): boolean {
  if (/\.(?:ya?ml|json)$/.test(path)) return true;
  if (/\.(?:ini|cfg)$/.test(path)) return false;
  const first = text.split('\n').find((line) => /^\s*[^\s#;]/.test(line)) ?? '';
  return /^\s*(?:---|%|\{|(?:"[^"]*"|'[^']*'|[^\s:='"[]+)\s*:(?:\s|$))/.test(first);
}

function detectInventoryScript(text: string) {
  if (!text.startsWith('#!')) return null;
  const message = 'inventory scripts are not supported';
  const expected = 'a static inventory; create one with: ansible-inventory -i FILE --list --yaml > hosts.yaml';
  return { line: 1, column: 1, path: '', message, expected, suggestion: null, severity: 'error' as const };
}
