/** Finds other hosts that already use a VIP, from their replies to ARP or neighbour discovery probes. Does no I/O. */
import { type Address, type Family, getFamily } from '../../../model/address.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { TrackedState } from './tracked-state.ts';
import { getProbeInterface } from './virtual-mac.ts';

/**
 * A reply (ARP or neighbour discovery) in which a neighbour states that it has an address. Replies from this host's own
 * MACs have already been filtered out.
 */
export interface Claim {
  readonly interface: string;
  readonly address: Address;
  /** The neighbour's MAC address, or null if the packet contains none. */
  readonly mac: string | null;
}

/** Where the replies to probes arrive. */
export interface ProbedLink {
  readonly interface: string;
  readonly family: Family;
}

export interface ProbeTargets {
  readonly interface: string;
  /** The VIPs to check for conflicts. */
  readonly wanted: readonly Address[];
  /**
   * Addresses that are probed only to recognise replies that are not conflicts. Probing the other directors' addresses
   * reveals their MACs. Probing one address of this host reveals proxy ARP routers, because only they answer for it.
   */
  readonly identifying: readonly Address[];
}

/**
 * Returns, for each interface, the addresses to probe when checking whether another host uses the VIPs.
 * @param vips - the VIPs of all instances. They move between hosts, so they are never probed to learn the MAC of a
 * particular director.
 */
export function listProbeTargets(
  addresses: readonly Address[],
  setup: InstanceSetup,
  { interfaces }: Pick<TrackedState, 'interfaces'>,
  vips: ReadonlySet<Address>,
): ProbeTargets[] {
  const isUsable = (address: Address): boolean => getFamily(address) === setup.family && !vips.has(address);
  const wanted = setup.addresses.filter(({ address }) => addresses.includes(address));
  return [...Map.groupBy(wanted, (address) => getProbeInterface(setup, address))].map(
    ([interfaceName, interfaceVips]) => {
      const own = interfaces[interfaceName]?.addresses.find(isUsable) ?? [];
      const identifying = [own, setup.neighbours.filter(isUsable)].flat();
      return { interface: interfaceName, wanted: interfaceVips.map(({ address }) => address), identifying };
    },
  );
}

/**
 * Returns the replies for a VIP that come from neither a director nor a proxy ARP router. A director is recognised by
 * the virtual MAC, or by the MAC that answers for that director's own address. A proxy ARP router is recognised because
 * it also answers for this host's address.
 */
export function findConflictingHosts(
  claims: readonly Claim[],
  targets: readonly ProbeTargets[],
  { virtualMac }: Pick<InstanceSetup, 'virtualMac'>,
): Claim[] {
  return targets.flatMap(({ interface: interfaceName, wanted, identifying }) => {
    const here = claims.filter((claim) => claim.interface === interfaceName);
    const knownMacs = here.flatMap(({ address, mac }) => (identifying.includes(address) ? (mac ?? []) : []));
    const known = new Set([...knownMacs, virtualMac?.mac]);
    return here.filter(({ address, mac }) => wanted.includes(address) && (mac === null || !known.has(mac)));
  });
}

function toHostKey({ interface: interfaceName, mac }: Claim): string {
  return `${interfaceName} ${mac}`;
}

/** Maximum number of addresses listed per conflicting host. */
const MAX_ADDRESSES_SHOWN = 3;

/** Returns one fault message per conflicting host and interface. */
export function formatConflictFaults(conflicts: readonly Claim[]): string[] {
  return [...Map.groupBy(conflicts, toHostKey).values()].map((claims) => {
    const { interface: interfaceName = '', mac = null } = claims[0] ?? {};
    const shown = claims.slice(0, MAX_ADDRESSES_SHOWN).map(({ address }) => address);
    const more = claims.length > MAX_ADDRESSES_SHOWN ? ` and ${claims.length - MAX_ADDRESSES_SHOWN} more` : '';
    const host = mac === null ? 'a host with an unknown MAC' : mac;
    const verb = claims.length === 1 ? 'is' : 'are';
    return `${shown.join(' ')}${more} on ${interfaceName} ${verb} already in use by ${host}, which is not a director`;
  });
}
