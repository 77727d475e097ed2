/** Names → connections: topology and inventory say what they know, ssh_config and OpenSSH's defaults the rest. */
import type { Config } from '../../../model/config/config.ts';
import type { Host } from '../../inventory/host.ts';
import { resolveHosts } from '../../inventory/resolve-hosts.ts';
import type { GlobalOptions } from '../../output/output.ts';
import type { HostConnection } from '../../transport/ssh/connection.ts';
import { resolveHost } from '../../transport/ssh/resolve-host.ts';
import { readSshEnvironment } from '../../transport/ssh/ssh-environment.ts';
import { readInventory } from './inventory.ts';

export interface InventoryOptions extends GlobalOptions {
  /** -i; else the topology's own `inventory`, else none. */
  readonly inventory?: string | undefined;
}

/** @throws Failure 5 for an inventory that cannot be read or is wrong. */
export async function loadClusterHosts(config: Config, options: InventoryOptions): Promise<Host[]> {
  const file = options.inventory ?? config.inventory;
  return resolveHosts(config, file === null ? null : await readInventory(file, options));
}

/** @param config whose own addresses are dialled where inventory and ssh_config have none */
export function createConnectionResolver(config: Config | null): (host: Host) => HostConnection {
  const sshEnvironment = readSshEnvironment();
  const { realservers = [], directors = [] } = config ?? {};
  const topologyAddresses = new Map([
    ...realservers.flatMap(({ name, rips }) => rips.slice(0, 1).map((rip) => [name, rip] as const)),
    ...directors.flatMap(({ name, dips }) => dips.slice(0, 1).map(({ address }) => [name, address] as const)),
  ]);
  return (host) => {
    // An address that is only the name may be an entry of ssh_config; if it is none, the topology's address is dialled.
    const address = host.address === host.name ? null : host.address;
    return resolveHost({ ...host, address, fallbackAddress: topologyAddresses.get(host.name) }, sshEnvironment);
  };
}
