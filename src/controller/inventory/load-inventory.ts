/**
 * Loads Ansible inventories into hosts with their groups and variables. Does no I/O, and every error has a file
 * position. Only the structure is checked here: a variable is checked when a run uses it.
 */
import { parseYamlDocument } from '../../model/config/parser/yaml-document.ts';
import { type Problem, sortFindings } from '../../model/config/validation-problem.ts';
import { parseAnsibleListing } from './ansible-listing.ts';
import type { Inventory } from './host.ts';
import { parseIniInventory } from './ini-inventory.ts';
import { InventoryLimitError } from './inventory-limits.ts';
import { createParsedInventory, type ParsedInventory } from './parsed-inventory.ts';
import { assembleInventory } from './variable-precedence.ts';
import { type InventoryFile, isEncrypted, type VariableSources } from './vars-files.ts';
import { parseYamlInventory } from './yaml-inventory.ts';

export type LoadedInventory =
  { readonly inventory: Inventory; readonly warnings: readonly Problem[] } | { readonly problems: readonly Problem[] };

/**
 * Merges several files into one inventory. Later files override earlier ones.
 * @param name the name of the inventory in error messages
 */
export function loadInventories(
  files: readonly InventoryFile[],
  sources: VariableSources,
  name: string,
): LoadedInventory {
  return load(name, sources, (parsed) =>
    files.flatMap(({ path, text, isHostList }) => {
      // As in Ansible, an empty file among others is no mistake.
      if (files.length > 1 && !/^[ \t]*(?!---\s*$)[^\s#]/m.test(text)) return [];
      const read = !isHostList && isYaml(text, path) ? parseYamlInventory : parseIniInventory;
      return sortFindings(read(text, path, parsed)).map((finding) => ({ file: path, ...finding }));
    }),
  );
}

/** Loads the output of `ansible-inventory --list --export`. */
export function loadAnsibleListing(text: string, sources: VariableSources, name: string): LoadedInventory {
  return load(name, sources, (parsed) =>
    parseAnsibleListing(text, name, parsed)
      ? []
      : [toFileProblem(name, 'ansible-inventory printed no valid JSON list')],
  );
}

function load(name: string, sources: VariableSources, parse: (parsed: ParsedInventory) => Problem[]): LoadedInventory {
  try {
    const parsed = createParsedInventory();
    const problems = parse(parsed);
    if (problems.some(({ severity }) => severity === 'error')) return { problems };
    const assembled = assembleInventory(parsed, sources, name);
    return 'problems' in assembled ? assembled : { ...assembled, warnings: problems };
  } catch (error) {
    if (error instanceof InventoryLimitError) return { problems: [toFileProblem(name, error.message)] };
    throw error;
  }
}

function toFileProblem(file: string, message: string): Problem {
  return { file, line: 1, column: 1, path: '', message, expected: null, suggestion: null, severity: 'error' };
}

/**
 * Whether an inventory file is YAML and not INI. The file extension decides. If the extension is unknown, the first
 * line that is neither blank nor a comment decides.
 */
function isYaml(text: string, path: string): boolean {
  if (/\.(?:ya?ml|json)$/.test(path)) return true;
  if (/\.(?:ini|cfg)$/.test(path)) return false;
  const first = /^[ \t]*([^\s#;].{0,1000})/m.exec(text)?.[1] ?? '';
  return /^(?:---|%|\{|(?:"[^"]*"|'[^']*'|[^\s:='"[]+)\s*:(?:\s|$))/.test(first);
}

/** Describes a file that only Ansible can read, for example as `an inventory script`. Returns null for other files. */
export function describeAnsibleOnlyFile({ path, text }: InventoryFile): string | null {
  if (text.startsWith('#!')) return 'an inventory script';
  if (isEncrypted(text)) return 'encrypted with Ansible Vault';
  if (path.endsWith('.toml')) return 'a TOML inventory';
  if (!/\bplugin["']?[ \t]*:/.test(text) || !isYaml(text, path)) return null;
  const { root } = parseYamlDocument(text, 'inventory');
  const plugin = root?.kind === 'map' ? root.entries.get('plugin') : undefined;
  return plugin?.kind === 'scalar' && plugin.value !== null ? 'the configuration of an inventory plugin' : null;
}
