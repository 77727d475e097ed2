/**
 * Support for the virtual router MAC address. An instance that uses this address has its VIPs on a separate interface
 * with that MAC address. The instance cannot run without that interface.
 */

import { getVirtualInterfaceName, getVirtualMac } from '../../../model/config/virtual-mac.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import type { InstanceSetup, VirtualAddress, VirtualMac } from './instance-setup.ts';
import type { TrackedState } from './tracked-state.ts';

/** Returns the virtual MAC settings of an instance, or null if the instance does not use a virtual MAC. */
export function resolveVirtualMac(instance: InstanceConfig): VirtualMac | null {
  const { virtualMac, family, vrid } = instance;
  if (!virtualMac.enabled) return null;
  const { transmitFrom } = virtualMac;
  return { interface: getVirtualInterfaceName(instance), mac: getVirtualMac(family, vrid), transmitFrom };
}

/**
 * Returns the list of VIPs, with those of the base interface reassigned to the virtual MAC interface. VIPs on other
 * interfaces are unchanged.
 */
export function moveToVirtualMac(
  addresses: readonly VirtualAddress[],
  base: string,
  virtualMac: VirtualMac | null,
): readonly VirtualAddress[] {
  if (virtualMac === null) return addresses;
  return addresses.map((address) =>
    address.interface === base ? { ...address, interface: virtualMac.interface } : address,
  );
}

/**
 * Returns the interface on which to check that no other host uses a VIP. With a virtual MAC this is the parent
 * interface, because the virtual MAC interface is down until the instance has added its VIPs.
 */
export function getProbeInterface(
  { interface: base, virtualMac }: InstanceSetup,
  { interface: interfaceName }: VirtualAddress,
): string {
  return interfaceName === virtualMac?.interface ? base : interfaceName;
}

/**
 * Reports a fault if the virtual MAC interface is missing or unusable. An interface that is only down is not a fault,
 * because this process itself sets it up and down.
 */
export function listVirtualMacFaults({ virtualMac }: InstanceSetup, { interfaces }: TrackedState): string[] {
  if (virtualMac === undefined) return [];
  const facts = interfaces[virtualMac.interface];
  if (facts === undefined) return [`virtual MAC interface ${virtualMac.interface} does not exist`];
  return facts.problem === undefined ? [] : [facts.problem];
}
