/** The virtual router MAC address (RFC 9568 section 7.3), and the name and sysctls of the interface that carries it. */
import type { Family } from '../address.ts';
import type { InstanceConfig } from './vrrp-instance.ts';

/**
 * The first five bytes of the virtual router MAC address, by address family. They are assigned to VRRP (RFC 9568
 * sections 7.3 and 12). The sixth byte is the VRID.
 */
const PREFIX = { 4: '00:00:5e:00:01', 6: '00:00:5e:00:02' } as const;

export function getVirtualMac(family: Family, vrid: number): string {
  return `${PREFIX[family]}:${vrid.toString(16).padStart(2, '0')}`;
}

/**
 * Returns the default name of the virtual MAC interface, such as `vrrp.51` for VRID 51, or `vrrp6.51` for IPv6. The name
 * depends only on the address family and the VRID, so other configuration changes never rename the interface.
 */
export function getDefaultVirtualInterfaceName(family: Family, vrid: number): string {
  return `${family === 4 ? 'vrrp' : 'vrrp6'}.${vrid}`;
}

export function getVirtualInterfaceName({ virtualMac, family, vrid }: InstanceConfig): string {
  return virtualMac.name ?? getDefaultVirtualInterfaceName(family, vrid);
}

/**
 * The IPv4 sysctls of the macvlan interface that carries the VRRP virtual MAC address. The route to the local network
 * uses the parent interface, so route-based filters must be relaxed on the macvlan:
 * - rp_filter is 2 (loose), because strict mode (1) would drop incoming packets. The kernel uses the higher of this
 * value and the `all` value.
 * - arp_filter is 0, because enabling it would suppress all ARP replies.
 *
 * arp_ignore is 1, so that the macvlan does not answer ARP requests for the director's own address.
 */
export const VIRTUAL_INTERFACE_IPV4_SYSCTLS = { rp_filter: 2, arp_filter: 0, arp_ignore: 1 } as const;
