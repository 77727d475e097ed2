/**
 * Gives commands the connection settings of their hosts, and the function that connects to them.
 */

import type { Config } from '../../model/config/config.ts';
import { listUnmanagedRealservers } from '../../model/config/unmanaged-realservers.ts';
import type { Host, Inventory } from '../inventory/host.ts';
import { escapeControlChars } from '../output/escape-control-characters.ts';
import { createOutput, type GlobalOptions } from '../output/output.ts';
import { canPrompt, promptSecret } from '../output/prompt.ts';
import { getSystem } from '../system.ts';
import type { Connect, HostConnection } from '../transport/ssh/connection.ts';
import { createHostLookups, type HostLookups } from '../transport/ssh/look-up-host.ts';
import { readSshEnvironment } from '../transport/ssh/ssh-environment.ts';
import { type InventoryOptions, listInventorySources } from './inventory-options.ts';
import { readInventory } from './load-inventory.ts';
import { askSudoPassword, readSudoPassword } from './sudo-password.ts';

/**
 * Returns the inventory of the cluster, or null if it has none.
 * @throws Failure (bad input) if the inventory is unreadable or invalid
 */
export async function loadClusterInventory(config: Config, options: InventoryOptions): Promise<Inventory | null> {
  return readInventory(listInventorySources(options, config), options);
}

export interface SshOptions extends GlobalOptions {
  /** -K */
  readonly askBecomePass?: boolean | undefined;
}

let sharedLookups: HostLookups | undefined;

function getLookups(): HostLookups {
  sharedLookups ??= createHostLookups(readSshEnvironment());
  return sharedLookups;
}

/**
 * Returns a function that gives the connection settings of a host. The function does no I/O.
 * @param config - supplies the address of a host that has no address in the inventory or ssh_config
 */
export function createConnectionResolver(config: Config | null): (host: Host) => HostConnection {
  const { realservers = [], directors = [] } = config ?? {};
  const topologyAddresses = new Map([
    ...realservers.flatMap(({ name, rips }) => rips.slice(0, 1).map((rip) => [name, rip] as const)),
    ...directors.flatMap(({ name, dips }) => dips.slice(0, 1).map(({ address }) => [name, address] as const)),
  ]);
  const unmanaged = new Set(listUnmanagedRealservers({ realservers }));
  return ({ groups: _groups, hasExplicitAddress, becomePassword, ...host }) => {
    const settings: HostConnection = {
      ...host,
      address: hasExplicitAddress ? host.address : null,
      fallbackAddress: topologyAddresses.get(host.name),
      isUnmanaged: unmanaged.has(host.name),
      readBecomePassword: () => readSudoPassword(becomePassword),
    };
    if (host.transport === 'local') return { ...settings, user: getLookups().environment.localUser };
    let user: string | undefined;
    return { ...settings, lookUpUser: () => (user ??= getLookups().lookUpUserSync(settings)) };
  };
}

/**
 * Creates the `connect` function of a command, with prompts if there is a terminal.
 * @throws Failure (bad input) if -K gets no password
 */
export async function createOperatorConnect(options: SshOptions): Promise<Connect> {
  const { connect } = getSystem();
  if (connect !== undefined) return connect;
  const output = createOutput(options);
  if (options.askBecomePass) await askSudoPassword();
  const { createConnect } = await import('../transport/ssh/connect.ts');
  return createConnect({
    lookups: getLookups(),
    notify: (text) => output.note(text),
    ...(canPrompt(output) && { askSecret }),
  });
}

async function askSecret(question: string): Promise<string | null> {
  try {
    // A server chooses the text of a keyboard-interactive question.
    return await promptSecret(escapeControlChars(question));
  } catch (error) {
    // During a prompt, the terminal does not turn Ctrl-C into a signal. It must still stop the whole command.
    process.kill(process.pid, 'SIGINT');
    throw error;
  }
}
