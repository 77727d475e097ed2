/** The interface for listing network interfaces and addresses, and for adding and removing VIPs. */
import type { Address } from '../../model/address.ts';
import type { AddressMessage } from '../wire/rtnetlink-address.ts';
import type { LinkMessage } from '../wire/rtnetlink-link.ts';
import type { KernelError } from './kernel-error.ts';

export type Link = LinkMessage;

export interface KernelAddress extends Omit<AddressMessage, 'createdCs' | 'updatedCs'> {
  /**
   * When the address was created (`createdAtMs`) and last refreshed (`refreshedAtMs`), on the same time scale as {@link
   * Clock.now}. The resolution is 10 ms. The kernel's jiffies counter starts later than that clock, so the values can
   * be up to about 300 ms too early. This offset is constant until reboot.
   */
  readonly createdAtMs: number;
  readonly refreshedAtMs: number;
}

/** A VIP to add or refresh. Adding an existing address renews its lifetime (NLM_F_REPLACE). */
export interface AddressRequest {
  readonly interface: string;
  readonly address: Address;
  readonly prefixLength: number;
  readonly scope: 'global' | 'link' | 'host';
  readonly label: string | null;
  readonly broadcast: Address | null;
  /**
   * The lifetime of the address in whole seconds, or null for no expiry. The kernel removes the address after this time
   * unless the address is refreshed.
   */
  readonly validSeconds: number | null;
}

export type AddressTarget = Pick<AddressRequest, 'interface' | 'address' | 'prefixLength'>;

export interface AddressEvents {
  onLink(link: Link, change: 'new' | 'deleted'): void;
  onAddress(address: KernelAddress, change: 'new' | 'deleted'): void;
  /**
   * Called when kernel events were lost because the socket buffer overflowed. This callback must read all interfaces
   * and addresses again.
   */
  onLost(): void;
}

export interface Addresses {
  /**
   * Lists the host's network interfaces.
   * @throws KernelError
   */
  links(): readonly Link[];
  /**
   * Lists the addresses on the host's interfaces.
   * @throws KernelError
   */
  addresses(): readonly KernelAddress[];
  /**
   * Adds addresses, or renews the lifetime of those that exist. An IPv6 address skips duplicate address detection. It is
   * also marked deprecated, so that the host does not use it as a source address.
   * @returns the result of each request
   */
  addAll(requests: readonly AddressRequest[]): (KernelError | undefined)[];
  /**
   * Blocks until the host accepts packets for these addresses. Returns immediately for IPv4.
   *
   * Even without duplicate address detection, a new IPv6 address has no local route until a kernel work queue adds one
   * (addrconf_dad_work in net/ipv6/addrconf.c). That queue does not run while a real-time process holds the CPU. In the
   * meantime a forwarding host would route such packets onward and send redirects.
   * @returns false after waiting 50 ms without success, or if the kernel cannot be queried
   */
  awaitUsable(added: readonly Pick<AddressRequest, 'address'>[]): boolean;
  /**
   * Removes addresses from their interfaces. It is not an error if an address does not exist.
   * @returns the result for each address
   */
  removeAll(targets: readonly AddressTarget[]): (KernelError | undefined)[];
  /**
   * Reports changes of interfaces and addresses to `events`.
   * @returns a function that stops watching
   * @throws KernelError
   */
  watch(events: AddressEvents): () => void;
  close(): void;
}
