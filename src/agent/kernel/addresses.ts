/** Interfaces and their addresses: what the kernel has, and how VIPs come and go. */
import type { Address } from '../../model/address.ts';
import type { AddressMessage } from '../wire/rtnetlink-address.ts';
import type { LinkMessage } from '../wire/rtnetlink-link.ts';
import type { KernelError } from './kernel-error.ts';

export type Link = LinkMessage;

export interface KernelAddress extends Omit<AddressMessage, 'createdCs' | 'updatedCs'> {
  /** When it was created and last added again or refreshed, on {@link Clock.now}'s scale; grain 10 ms, and as jiffies began to
   * count later than the clock, up to some 300 ms too old (the same all the time that the kernel is up). */
  readonly createdAtMs: number;
  readonly refreshedAtMs: number;
}

/** A VIP to add, or to refresh: adding one that is there renews its lifetime (NLM_F_REPLACE). */
export interface AddressRequest {
  readonly interface: string;
  readonly address: Address;
  readonly prefixLength: number;
  readonly scope: 'global' | 'link' | 'host';
  readonly label: string | null;
  readonly broadcast: Address | null;
  /** Whole seconds until the kernel removes it unless refreshed; null: for ever. */
  readonly validSeconds: number | null;
}

export interface AddressEvents {
  onLink(link: Link, change: 'new' | 'deleted'): void;
  onAddress(address: KernelAddress, change: 'new' | 'deleted'): void;
  /** Events were lost (buffer overrun): read everything again. */
  onLost(): void;
}

export interface Addresses {
  /** @throws KernelError */
  links(): readonly Link[];
  /** @throws KernelError */
  addresses(): readonly KernelAddress[];
  /** Adds, or replaces and so renews. IPv6: without duplicate address detection, and deprecated, so that the host does not take it as source of its own traffic. */
  add(request: AddressRequest): KernelError | undefined;
  /**
   * Blocks until the host takes packets to these addresses for its own; IPv4 costs nothing. An IPv6 address that was just
   * added has no local route, also without duplicate address detection, until a work queue has seen to it (addrconf_dad_work in
   * net/ipv6/addrconf.c), and that does not run while a real-time process has the processor. A host that forwards would meanwhile route
   * such packets on, and redirect their senders.
   * @returns false when it has slept for 50 ms in vain, or the kernel cannot be asked
   */
  awaitUsable(added: readonly Pick<AddressRequest, 'address'>[]): boolean;
  /** Deleting what is not there is no error. */
  remove(target: Pick<AddressRequest, 'interface' | 'address' | 'prefixLength'>): KernelError | undefined;
  /** @returns stops watching. @throws KernelError */
  watch(events: AddressEvents): () => void;
  close(): void;
}
