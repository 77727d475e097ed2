/**
 * Classifies an instance's peers. Managed peers are lvsctl directors and support the planned hand-over; foreign peers
 * (such as keepalived) do not.
 */
import type { Address } from '../../../model/address.ts';
import type { InstanceSetup } from './instance-setup.ts';

/**
 * If some directors use link-local source addresses that are unknown here, any source that is not a listed foreign peer
 * counts as managed.
 */
export function isManagedPeer({ managed, peers, unnamed }: InstanceSetup, source: Address): boolean {
  return managed.includes(source) || (unnamed > 0 && !peers.includes(source));
}

/** Whether no other router is known that could take over. */
export function hasNoPeers({ peers, unnamed }: InstanceSetup): boolean {
  return peers.length + unnamed === 0;
}
