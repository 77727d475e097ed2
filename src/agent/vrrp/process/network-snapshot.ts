/** Converts a snapshot of the kernel's links and addresses to the types that the VRRP protocol code uses. Does no I/O. */
import type { KernelAddress, Link } from '../../kernel/addresses.ts';
import type { HostAddress } from '../protocol/resolve-setups.ts';
import type { InterfaceState } from '../protocol/tracked-state.ts';
import type { FoundAddress } from '../protocol/vips-found-at-startup.ts';

export interface NetworkSnapshot {
  readonly links: readonly Link[];
  readonly addresses: readonly KernelAddress[];
}

/** Prefix of the alias (IFLA_IFALIAS) of the virtual MAC interfaces that lvs-agent creates. The VRID follows it. */
export const VIRTUAL_MAC_ALIAS_PREFIX = 'lvs-agent: virtual router ';

export function isVirtualMacLink({ alias }: Link): boolean {
  return alias.startsWith(VIRTUAL_MAC_ALIAS_PREFIX);
}

/**
 * Returns the state of each interface in the snapshot. An interface counts as up if it is administratively up and has a
 * carrier.
 * @param problems - by interface name, the reason why the interface is unusable even if it is up
 */
export function toInterfaceStates(
  { links, addresses }: NetworkSnapshot,
  problems: Readonly<Record<string, string>>,
): Record<string, InterfaceState> {
  const byLink = Map.groupBy(addresses.filter(isUsable), ({ ifindex }) => ifindex);
  return Object.fromEntries([
    ...Object.entries(problems).map(([name, problem]) => [name, { up: false, addresses: [], problem }]),
    ...links.map(({ name, index, up, running, mac }) => [
      name,
      {
        up: up && running,
        addresses: (byLink.get(index) ?? []).map(({ address }) => address),
        ...(problems[name] === undefined ? {} : { problem: problems[name] }),
        ...(mac === '' && { hasNoMac: true }),
      },
    ]),
  ]);
}

/** Removes the virtual MAC interfaces and their addresses, which do not count as the host's own. */
export function excludeVirtualMacLinks({ links, addresses }: NetworkSnapshot): NetworkSnapshot {
  const virtual = new Set(links.filter(isVirtualMacLink).map(({ index }) => index));
  return {
    links: links.filter((link) => !isVirtualMacLink(link)),
    addresses: addresses.filter(({ ifindex }) => !virtual.has(ifindex)),
  };
}

/** Returns the usable addresses with their interface names. Skips addresses whose interface is unknown. */
export function listUsableAddresses({ links, addresses }: NetworkSnapshot): (HostAddress & FoundAddress)[] {
  const names = new Map(links.map(({ index, name }) => [index, name]));
  return addresses.filter(isUsable).flatMap(({ ifindex, address, prefixLength, validSeconds, refreshedAtMs }) => {
    const name = names.get(ifindex);
    return name === undefined ? [] : [{ interface: name, address, prefixLength, validSeconds, refreshedAtMs }];
  });
}

/** An IPv6 address is usable only after duplicate address detection has succeeded (RFC 4862 section 5.4). */
function isUsable({ tentative, dadFailed }: KernelAddress): boolean {
  return !tentative && !dadFailed;
}
