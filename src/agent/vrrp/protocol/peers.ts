/**
 * Classifies an instance's peers. Managed peers are lvsctl directors and support the planned hand-over; foreign peers
 * (such as keepalived) do not.
 */
import type { Address } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { InstanceSetup } from './instance-setup.ts';

/**
 * Whether the source address belongs to a director that lvsctl manages. Some directors may use link-local source
 * addresses, which are not in the configuration. In that case, every source counts as such a director, unless it is
 * listed as a peer that lvsctl does not manage.
 */
export function isManagedPeer({ managed, peers, unnamed }: InstanceSetup, source: Address): boolean {
  return managed.includes(source) || (unnamed > 0 && !peers.includes(source));
}

/** Whether no other router is known that could take over. */
export function hasNoPeers({ peers, unnamed }: InstanceSetup): boolean {
  return peers.length + unnamed === 0;
}

/** Whether the topology lists the address for another director or for a peer that lvsctl does not manage. */
export function isConfiguredPeer({ peers, neighbours }: InstanceSetup, source: Address): boolean {
  return peers.includes(source) || neighbours.includes(source);
}

/** Whether an advertisement lists at least one VIP of the instance, or lists none like the instance itself. */
export function advertisesOwnVip({ advertised, addresses }: InstanceSetup, advertisement: Advertisement): boolean {
  if (advertised.length === 0 && advertisement.addresses.length === 0) return true;
  const own = new Set([...advertised, ...addresses.map(({ address }) => address)]);
  return advertisement.addresses.some((address) => own.has(address));
}
