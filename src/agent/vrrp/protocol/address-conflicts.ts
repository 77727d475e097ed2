/** Who has an address that is to be ours: neighbours that answered, told apart. Pure. */
import { type Address, getFamily } from '../../../model/address.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { TrackedState } from './tracking.ts';
import { getProbeInterface } from './virtual-mac.ts';

/** A neighbour says that it has an address; one of our own MACs never does. */
export interface Claim {
  readonly interface: string;
  readonly address: Address;
  /** null: it does not say under which MAC. */
  readonly mac: string | null;
}

/** What is asked for on one interface. */
export interface ProbeTargets {
  readonly interface: string;
  /** To be ours. */
  readonly wanted: readonly Address[];
  /** Whose answers tell who is who: one of our own, and those of the other directors. */
  readonly identifying: readonly Address[];
}

/** @param vips of every instance: on them nobody is known */
export function listProbeTargets(
  addresses: readonly Address[],
  setup: InstanceSetup,
  { interfaces }: Pick<TrackedState, 'interfaces'>,
  vips: ReadonlySet<Address>,
): ProbeTargets[] {
  const isUsable = (address: Address): boolean => getFamily(address) === setup.family && !vips.has(address);
  const wanted = setup.addresses.filter(({ address }) => addresses.includes(address));
  return [...Map.groupBy(wanted, (address) => getProbeInterface(setup, address))].map(([interfaceName, ours]) => {
    const own = interfaces[interfaceName]?.addresses.find(isUsable) ?? [];
    const telling = [own, setup.neighbours.filter(isUsable)].flat();
    return { interface: interfaceName, wanted: ours.map(({ address }) => address), identifying: telling };
  });
}

/**
 * Those who claim a wanted address and are neither a director nor a router that answers for every address. A director is known
 * by the MAC that answers for an address of its own, or by the virtual one, the router by the one that answers for ours.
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

/** Of the addresses of one owner. */
const MAX_ADDRESSES_SHOWN = 3;

/** One sentence an owner and interface. */
export function formatConflictFaults(conflicts: readonly Claim[]): string[] {
  return [...Map.groupBy(conflicts, toHostKey).values()].map((claims) => {
    const { interface: interfaceName = '', mac = null } = claims[0] ?? {};
    const shown = claims.slice(0, MAX_ADDRESSES_SHOWN).map(({ address }) => address);
    const more = claims.length > MAX_ADDRESSES_SHOWN ? ` and ${claims.length - MAX_ADDRESSES_SHOWN} more` : '';
    const who = mac === null ? 'a neighbour that does not tell its MAC' : mac;
    const [verb, it] = claims.length === 1 ? ['is', 'it'] : ['are', 'them'];
    return `${shown.join(' ')}${more} on ${interfaceName} ${verb} in use by ${who}, which answers for ${it} and is no director`;
  });
}
