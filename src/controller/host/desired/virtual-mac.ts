/**
 * Computes a director's sysctls for VRRP instances that use a virtual MAC.
 *
 * The VRRP process creates the virtual MAC interface and sets the options that netlink supports. All other options go
 * into lvsctl's sysctl file, under the exact interface name. The file also repeats some of the netlink options.
 * Otherwise udev could overwrite them, because it applies wildcard sysctl patterns to every new interface
 * (sysctl.d(5)).
 */

import { type InstanceMembership, listVirtualInterfaces } from '../../../model/config/director-interfaces.ts';
import { VIRTUAL_INTERFACE_IPV4_SYSCTLS } from '../../../model/config/virtual-mac.ts';

/**
 * Returns the ARP sysctls for each base interface, which is the parent of a virtual MAC interface. The base interface
 * must not answer ARP for a VIP or send ARP requests from a VIP. Otherwise neighbours would learn its physical MAC
 * instead of the virtual MAC.
 *
 * `arp_filter` must be off. With it, the virtual MAC interface would not answer ARP, because the route to the requester
 * goes through the base interface. It is turned off in `conf.all`, because the kernel uses the higher of that value and
 * the interface's own value.
 */
export function buildBaseInterfaceSysctls(memberships: readonly InstanceMembership[]): Record<string, string> {
  const bases = memberships
    .filter(({ instance }) => instance.virtualMac.enabled)
    .map(({ speaker }) => speaker.interface);
  if (bases.length === 0) return {};
  return {
    'net.ipv4.conf.all.arp_filter': '0',
    ...Object.fromEntries(
      bases.flatMap((base) => [
        [`net.ipv4.conf.${toSysctlName(base)}.arp_ignore`, '1'],
        [`net.ipv4.conf.${toSysctlName(base)}.arp_announce`, '2'],
      ]),
    ),
  };
}

/**
 * Returns the sysctls for the virtual MAC interfaces. They include turning off IPv6 router advertisements and
 * autoconfiguration. An autoconfigured address would be derived from the virtual MAC, which all directors share, so the
 * address would move between directors.
 */
export function buildVirtualInterfaceSysctls(memberships: readonly InstanceMembership[]): Record<string, string> {
  const names = listVirtualInterfaces(memberships).map(toSysctlName);
  return Object.fromEntries(
    names.flatMap((name) => [
      ...Object.entries(VIRTUAL_INTERFACE_IPV4_SYSCTLS).map(([key, value]) => [
        `net.ipv4.conf.${name}.${key}`,
        String(value),
      ]),
      [`net.ipv6.conf.${name}.accept_ra`, '0'],
      [`net.ipv6.conf.${name}.autoconf`, '0'],
    ]),
  );
}

/** Converts an interface name to its form in a sysctl key, where a dot is written as a slash (sysctl(8)). */
function toSysctlName(interfaceName: string): string {
  return interfaceName.replaceAll('.', '/');
}
