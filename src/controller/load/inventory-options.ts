/** The command-line options that name the inventories and the password of Ansible Vault. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import type { Config } from '../../model/config/config.ts';
import type { GlobalOptions } from '../output/output.ts';

export interface InventoryOptions extends GlobalOptions {
  /** The inventories given with -i, in order. If omitted, the topology's `inventory` key is used. */
  readonly inventory?: readonly string[] | undefined;
  readonly vaultPasswordFile?: string | undefined;
  readonly askVaultPass?: boolean | undefined;
}

/** Returns the inventories of a run, from the lowest to the highest precedence. */
export function listInventorySources({ inventory }: InventoryOptions, config: Config | null): readonly string[] {
  return inventory ?? (config?.inventory ? [config.inventory] : []);
}

/** Whether the argument of -i is a list of hosts, such as `web1,web2` or `web1,`, and not a path. */
export function isHostList(source: string): boolean {
  return source.includes(',') && !existsSync(source);
}

/** Returns a form of an inventory source that is valid in any working directory. */
export function toAbsoluteSource(source: string): string {
  return isHostList(source) ? source : resolve(source);
}

/** Returns the arguments that make another lvsctl command use the same inventories. */
export function formatInventoryArguments({ inventory = [], vaultPasswordFile }: InventoryOptions): string[] {
  return [
    ...inventory.flatMap((source) => ['-i', source]),
    ...(vaultPasswordFile === undefined ? [] : ['--vault-password-file', vaultPasswordFile]),
  ];
}

export function expandHome(path: string): string {
  return path.replace(/^~(?=\/|$)/, homedir);
}
