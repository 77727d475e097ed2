/** What a change of the host's addresses means for the loop. Pure. */

import { isLinkLocal } from '../../../model/address.ts';
import type { InstanceSetup, VirtualAddress } from '../protocol/instance-setup.ts';
import type { InterfaceState } from '../protocol/tracking.ts';
import { excludeVirtualMacLinks, listUsableAddresses, type NetworkSnapshot } from './network-snapshot.ts';

/** Its own, that is none of `vips` and on no interface of ours, as `interface address/length`. */
export function listOwnAddresses(host: NetworkSnapshot, vips: ReadonlySet<string>): Set<string> {
  const own = listUsableAddresses(excludeVirtualMacLinks(host)).filter(({ address }) => !vips.has(address));
  return new Set(own.map((item) => `${item.interface} ${item.address}/${item.prefixLength}`));
}

/** Whether it has an address where it belongs. */
export function createPresenceCheck(host: NetworkSnapshot): (address: VirtualAddress) => boolean {
  const present = new Set(listUsableAddresses(host).map((item) => `${item.interface} ${item.address}`));
  return (address) => present.has(`${address.interface} ${address.address}`);
}

/** Whether an instance spoke from a link-local address that is no longer there. */
export function hasLostLinkLocal(
  interfaces: Readonly<Record<string, InterfaceState>>,
  setups: readonly InstanceSetup[],
): boolean {
  return setups.some(
    ({ source, interface: interfaceName }) =>
      source !== null && isLinkLocal(source) && !interfaces[interfaceName]?.addresses.includes(source),
  );
}
