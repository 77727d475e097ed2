/** Queries on the host's addresses that the event loop uses to react to network changes. Does no I/O. */

import { type Address, isLinkLocal } from '../../../model/address.ts';
import type { InstanceSetup, VirtualAddress } from '../protocol/instance-setup.ts';
import type { InterfaceState } from '../protocol/tracked-state.ts';
import { LOOPBACK } from './move-vips-to-loopback.ts';
import { excludeVirtualMacLinks, listUsableAddresses, type NetworkSnapshot } from './network-snapshot.ts';

/**
 * Returns the host's own addresses as `interface address/length`. Excludes VIPs and addresses on virtual MAC
 * interfaces.
 */
export function listOwnAddresses(host: NetworkSnapshot, vips: ReadonlySet<string>): Set<string> {
  const own = listUsableAddresses(excludeVirtualMacLinks(host)).filter(({ address }) => !vips.has(address));
  return new Set(own.map((entry) => `${entry.interface} ${entry.address}/${entry.prefixLength}`));
}

/**
 * Returns the VIPs that this director has or has just handed over. A permanent address on the loopback does not count,
 * because a director that is also a realserver has it all the time.
 */
export function listPresentVips(host: NetworkSnapshot, vips: ReadonlySet<string>): Address[] {
  return listUsableAddresses(host)
    .filter((entry) => vips.has(entry.address) && (entry.interface !== LOOPBACK || entry.validSeconds !== null))
    .map(({ address }) => address);
}

/** Returns a function that tests whether a VIP is present on its interface. */
export function createPresenceCheck(host: NetworkSnapshot): (address: VirtualAddress) => boolean {
  const present = new Set(listUsableAddresses(host).map((entry) => `${entry.interface} ${entry.address}`));
  return (address) => present.has(`${address.interface} ${address.address}`);
}

/** Whether an instance's source address is a link-local address that no longer exists. */
export function hasLostLinkLocal(
  interfaces: Readonly<Record<string, InterfaceState>>,
  setups: readonly InstanceSetup[],
): boolean {
  return setups.some(
    ({ source, interface: interfaceName }) =>
      source !== null && isLinkLocal(source) && !interfaces[interfaceName]?.addresses.includes(source),
  );
}
