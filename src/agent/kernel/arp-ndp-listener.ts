/** The interface for listening to ARP and neighbour advertisements, to learn which hosts claim an address. */
import type { Address, Family } from '../../model/address.ts';
import type { KernelError } from './kernel-error.ts';

/** A neighbour's announcement that it has an address. */
export interface AddressClaim {
  readonly interface: string;
  readonly address: Address;
  /** The neighbour's MAC address, or null if the message contains none. */
  readonly mac: string | null;
}

export interface ClaimListener {
  /**
   * Starts listening for ARP messages or neighbour advertisements on an interface. This host's own messages are
   * reported too if a network loop returns them.
   * @returns a function that stops listening, or the error
   */
  listen(interfaceName: string, family: Family, onClaim: (claim: AddressClaim) => void): (() => void) | KernelError;
}
