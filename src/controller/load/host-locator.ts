/** Finds the SSH settings of hosts that are not in the topology. */
import type { Config, RealserverConfig } from '../../model/config/config.ts';
import type { Inventory } from '../inventory/host.ts';
import { resolveHosts } from '../inventory/resolve-hosts.ts';
import type { HostLocator } from '../judge/plan/removed-hosts-plan.ts';
import { quote } from '../transport/shell/quote.ts';
import { createConnectionResolver } from './host-connections.ts';
import { formatInventoryArguments, type InventoryOptions } from './inventory-options.ts';
import { getTopologyPath, type TopologyOptions } from './load-topology.ts';

/**
 * Creates a locator that treats a host like a topology host without an `ssh` section. Its settings come from the
 * inventory, the topology's top-level `ssh` section and ssh_config. If these name no address, its last known one is
 * used.
 */
export function createHostLocator(
  config: Config,
  inventory: Inventory | null,
  options: TopologyOptions & InventoryOptions,
): HostLocator {
  const files = [getTopologyPath(options), ...formatInventoryArguments(options)];
  return ({ name, addresses }) => {
    const standIn: RealserverConfig = {
      name,
      rips: addresses,
      weight: 0,
      gateway: null,
      groups: [],
      ssh: {},
      sysctl: {},
    };
    const alone = {
      ...config,
      directors: [],
      realservers: [config.realservers.find((host) => host.name === name) ?? standIn],
    };
    const [connection] = resolveHosts(alone, inventory).map(createConnectionResolver(alone));
    if (connection === undefined) throw new RangeError(`no connection settings for ${name}`);
    return { connection, command: ['lvsctl', 'destroy', ...files, '--limit', name].map(quote).join(' ') };
  };
}
