/** Gives a topology the hosts of the inventory, while the topology is being read. */

import { resolveFilePath } from '../../model/config/file-path.ts';
import type { HostSelector, SelectedHost } from '../../model/config/include/inventory-groups.ts';
import type { Inventory, InventoryHost } from '../inventory/host.ts';
import { matchHosts } from '../inventory/host-pattern.ts';
import { InventoryError } from '../inventory/inventory-error.ts';
import { InventoryLimitError } from '../inventory/inventory-limits.ts';
import { createOutput } from '../output/output.ts';
import type { VaultAccess } from './ansible-programs.ts';
import { readInventoryFiles } from './inventory-files.ts';
import { expandHome, type InventoryOptions } from './inventory-options.ts';
import { parseInventory } from './load-inventory.ts';

/** @param folder - the folder of the topology file */
export function createHostSelector(folder: string, options: InventoryOptions, vault: VaultAccess): HostSelector {
  let inventory: Inventory | undefined;
  return (pattern, path) => {
    const sources = options.inventory ?? (path === undefined ? [] : [expandHome(resolveFilePath(folder, path))]);
    if (sources.length === 0) return { message: 'there is no inventory; set the top-level key `inventory`, or use -i' };
    // A command that connects reads the inventory again, and prints its warnings then.
    inventory ??= parseInventory(sources, vault, createOutput({ ...options, quiet: true }));
    return selectHosts(inventory, pattern);
  };
}

function selectHosts(inventory: Inventory, pattern: string): ReturnType<HostSelector> {
  const match = matchHosts(pattern, inventory.groups);
  if ('problems' in match) {
    const causes = match.problems.map(({ message }) => message).join('; ');
    return {
      message: `in the inventory ${inventory.file}: ${causes}`,
      suggestion: match.problems[0]?.suggestion ?? null,
    };
  }
  const byName = new Map(inventory.hosts.map((host) => [host.name, host]));
  return match.hosts.flatMap((name) => byName.get(name) ?? []).map((host) => toSelectedHost(host, inventory));
}

function toSelectedHost(host: InventoryHost, { evaluate }: Inventory): SelectedHost {
  return {
    name: host.name,
    listVariables: () => [...host.definitions.keys()],
    read(name) {
      try {
        const definition = host.definitions.get(name);
        if (definition === undefined) return undefined;
        const { file, line, column } = definition;
        return { value: evaluate(host, name), ...(line > 0 && { position: { file, line, column } }) };
      } catch (error) {
        if (!(error instanceof InventoryError)) throw error;
        return { message: `cannot read ${name} of ${host.name}: ${error.message}` };
      }
    },
  };
}

/** Only reads the files, so that no inventory script runs. */
export function findInventoryProblem(path: string): string | undefined {
  try {
    readInventoryFiles([expandHome(path)]);
    return undefined;
  } catch (error) {
    if (!(error instanceof InventoryError || error instanceof InventoryLimitError)) throw error;
    return `cannot read the inventory: ${error.message}`;
  }
}
