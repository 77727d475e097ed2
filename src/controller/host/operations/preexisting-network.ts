/**
 * Finds the VIPs and tunnels that a realserver had before lvsctl needed them. lvsctl uses them as they are, and never
 * removes them.
 */
import { mergeNetworks, subtractNetwork } from '../desired/combine-networks.ts';
import { EMPTY_REALSERVER_NETWORK, type RealserverNetwork } from '../desired/desired-host.ts';
import { IPV6_DEVICE } from '../desired/tunnels.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/** Returns the part of `desired` that exists on the host although lvsctl has not added it. */
export function findPreexistingNetwork(desired: RealserverNetwork, facts: HostFacts): RealserverNetwork {
  const { network, tunnels, placed, preexisting } = facts;
  const present: RealserverNetwork = {
    ...EMPTY_REALSERVER_NETWORK,
    vips: desired.vips.filter((vip) =>
      network.addresses.some(
        ({ device, address, prefixLength }) =>
          device === vip.device && address === vip.address && prefixLength === vip.prefixLength,
      ),
    ),
    tunnel: network.up.includes('tunl0'),
    tunnel6: network.up.includes(IPV6_DEVICE),
    guePorts: tunnels.guePorts,
  };
  const foreign = mergeNetworks(preexisting, subtractNetwork(present, placed));
  return subtractNetwork(foreign, subtractNetwork(foreign, desired));
}

/** Returns the VIPs and tunnels that lvsctl itself has added to the host, and may therefore remove. */
export function getAddedNetwork({ placed, preexisting }: HostFacts): RealserverNetwork {
  return subtractNetwork(placed, preexisting);
}
