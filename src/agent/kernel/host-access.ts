/** What the agent needs to look at its own host. */

import { existsSync, readFileSync } from 'node:fs';
import type { Address } from '../../model/address.ts';
import { listAddresses } from './local-addresses.ts';
import { type ProgramResult, runProgram, startDaemon } from './run-program.ts';

export interface HostAccess {
  runShell(script: string): Promise<ProgramResult>;
  readonly startDaemon: typeof startDaemon;
  /** The kernel reports no changes to the rules of iptables-legacy. */
  usesLegacyTables(): boolean;
  /** Only the interfaces that are up and have a carrier count. */
  listAddresses(): readonly { readonly address: Address; readonly device: string }[];
  hasInterface(name: string): boolean;
}

export const systemHost: HostAccess = {
  runShell: (script) => runProgram('sh', ['-s'], script),
  startDaemon,
  usesLegacyTables: () =>
    ['ip', 'ip6']
      .map((family) => `/proc/net/${family}_tables_names`)
      .some((path) => existsSync(path) && readFileSync(path, 'utf8') !== ''),
  listAddresses,
  hasInterface: (name) => existsSync(`/proc/sys/net/ipv4/conf/${name}`),
};
