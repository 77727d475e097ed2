/**
 * Reads the inventories of a run and merges them: files, folders and host lists (`host1,host2,`), with the group_vars
 * and host_vars next to them. If only Ansible can read one of them, `ansible-inventory` reads and merges them all,
 * because a plugin may build on the sources before it.
 */

import { dirname, resolve } from 'node:path';
import type { Inventory } from '../inventory/host.ts';
import { InventoryError } from '../inventory/inventory-error.ts';
import { InventoryLimitError } from '../inventory/inventory-limits.ts';
import {
  describeAnsibleOnlyFile,
  type LoadedInventory,
  loadAnsibleListing,
  loadInventories,
} from '../inventory/load-inventory.ts';
import type { InventoryFile } from '../inventory/vars-files.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type Output } from '../output/output.ts';
import { canPrompt, promptSecret } from '../output/prompt.ts';
import { quote } from '../transport/shell/quote.ts';
import { createDecrypter, listWithAnsible, type VaultAccess } from './ansible-programs.ts';
import { type InventoryFiles, openVarsFolder, readInventoryFiles } from './inventory-files.ts';
import { type InventoryOptions, toAbsoluteSource } from './inventory-options.ts';
import { createEvaluator, type PlaybookContext } from './inventory-templates.ts';
import { printProblems, reportInvalidFile } from './report-problems.ts';

/** A playbook opens the cluster again for each cluster task. That must not repeat a prompt or a call to a cloud API. */
let askedPassword: string | null = null;
const listings = new Map<string, string>();

/**
 * Reads the inventories, and merges them. Returns null if there are none.
 * @param playbook - its group_vars and host_vars override those of the inventories
 * @throws Failure (bad input) if an inventory is unreadable or its structure is invalid, after printing its problems
 */
export async function readInventory(
  sources: readonly string[],
  options: InventoryOptions,
  playbook: PlaybookContext | null = null,
): Promise<Inventory | null> {
  if (sources.length === 0) return null;
  return parseInventory(sources, await getVaultAccess(options), createOutput(options), playbook);
}

/** Like {@link readInventory}, for a caller that cannot wait for a prompt. */
export function parseInventory(
  sources: readonly string[],
  vault: VaultAccess,
  output: Output,
  playbook: PlaybookContext | null = null,
): Inventory {
  const name = sources.join(', ');
  const { files, folders } = readFiles(sources);
  const all = [...folders, ...(playbook === null ? [] : [dirname(playbook.file)])];
  // Ansible reads a folder again for each source in it, so its last position counts.
  const distinct = all.filter(
    (folder, index) => !all.slice(index + 1).some((later) => resolve(later) === resolve(folder)),
  );
  const variables = { folders: distinct.map(openVarsFolder), decrypt: createDecrypter(vault) };
  const listing = listIfOnlyAnsibleCan(sources, files, vault);
  const loaded: LoadedInventory =
    listing === null ? loadInventories(files, variables, name) : loadAnsibleListing(listing, variables, name);
  if ('problems' in loaded) throw reportInvalidFile(name, loaded.problems, output);
  if (output.verbosity >= 0) printProblems(loaded.warnings, output);
  const inventory = { ...loaded.inventory, findSource: createSourceFinder(loaded.inventory, files, listing !== null) };
  return { ...inventory, evaluate: createEvaluator(inventory, playbook) };
}

function readFiles(sources: readonly string[]): InventoryFiles {
  try {
    return readInventoryFiles(sources);
  } catch (error) {
    if (error instanceof InventoryLimitError)
      throw new Failure(EXIT.badInput, `cannot read the inventory ${sources.join(', ')}: ${error.message}`);
    if (!(error instanceof InventoryError)) throw error;
    const hint = 'check the -i option, or the `inventory` key in the topology';
    throw new Failure(EXIT.badInput, `cannot read the inventory ${error.message}`, [hint], { cause: error });
  }
}

export async function getVaultAccess(options: InventoryOptions): Promise<VaultAccess> {
  if (!options.askVaultPass) return { passwordFile: options.vaultPasswordFile, password: undefined };
  if (!canPrompt(createOutput(options)))
    throw new Failure(EXIT.badInput, 'cannot ask for the vault password: there is no terminal', [
      'use --vault-password-file instead of --ask-vault-pass',
    ]);
  askedPassword ??= await promptSecret('Vault password: ');
  if (askedPassword === null) throw new Failure(EXIT.badInput, 'the vault password is empty');
  return { passwordFile: options.vaultPasswordFile, password: askedPassword };
}

/** Returns the output of `ansible-inventory`, or null if lvsctl can read all files itself. */
function listIfOnlyAnsibleCan(
  sources: readonly string[],
  files: readonly InventoryFile[],
  vault: VaultAccess,
): string | null {
  const [reason] = files.flatMap((file) => {
    const kind = describeAnsibleOnlyFile(file);
    return kind === null ? [] : [`${file.path}, which is ${kind}`];
  });
  if (reason === undefined) return null;
  const key = JSON.stringify([sources.map(toAbsoluteSource), vault.passwordFile]);
  const usesVarsFiles = files.some(({ text }) => /^use_vars_plugins\s*:/m.test(text));
  try {
    const listing = listings.get(key) ?? listWithAnsible(sources, usesVarsFiles, vault);
    listings.set(key, listing);
    return listing;
  } catch (error) {
    if (!(error instanceof InventoryError)) throw error;
    const command = ['ansible-inventory', ...sources.flatMap((source) => ['-i', quote(source)]), '--list'].join(' ');
    throw new Failure(EXIT.badInput, `cannot read the inventory ${reason}: ${error.message}`, [
      `${command} shows Ansible's own messages; with --yaml, it prints a static inventory that needs no Ansible`,
    ]);
  }
}

/** Ansible does not print where a host comes from. If all files are in one folder, `inventory_dir` is still known. */
function createSourceFinder(
  { findSource }: Inventory,
  files: readonly InventoryFile[],
  isListing: boolean,
): Inventory['findSource'] {
  const paths = files.filter(({ isHostList }) => !isHostList).map(({ path }) => path);
  if (!isListing) return (host) => paths.find((path) => path === findSource(host));
  const isOneFolder = new Set(paths.map((path) => resolve(dirname(path)))).size === 1;
  return () => (isOneFolder ? paths[0] : undefined);
}
