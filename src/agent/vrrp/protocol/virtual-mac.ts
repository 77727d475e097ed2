/** What a virtual MAC makes of an instance: its addresses are on an interface of its own, which must be there. */

import { getVirtualInterfaceName, getVirtualMac } from '../../../model/config/virtual-mac.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import type { InstanceSetup, VirtualAddress, VirtualMac } from './instance-setup.ts';
import type { TrackedState } from './tracking.ts';

/** Null: the instance has none. */
export function resolveVirtualMac({ virtualMac, family, vrid }: InstanceConfig): VirtualMac | null {
  if (!virtualMac.enabled) return null;
  const { transmitFrom } = virtualMac;
  return { interface: getVirtualInterfaceName(family, vrid), mac: getVirtualMac(family, vrid), transmitFrom };
}

/** Addresses of the instance's interface are on the one with the virtual MAC instead; those of other interfaces stay there. */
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

/** Where neighbours of one of its addresses are met while it does not hold it: a virtual MAC's own interface is down then. */
export function getProbeInterface(
  { interface: base, virtualMac }: InstanceSetup,
  { interface: interfaceName }: VirtualAddress,
): string {
  return interfaceName === virtualMac?.interface ? base : interfaceName;
}

/** Up or down is our own doing; but without it a MASTER would hold its addresses nowhere. */
export function listVirtualMacFaults({ virtualMac }: InstanceSetup, { interfaces }: TrackedState): string[] {
  if (virtualMac === undefined) return [];
  const facts = interfaces[virtualMac.interface];
  if (facts === undefined) return [`interface ${virtualMac.interface}, which has the virtual MAC, is not there`];
  return facts.problem === undefined ? [] : [facts.problem];
}
