/** Adds VIPs to the kernel, renews their lifetimes, announces them and removes them. */
import type { Addresses } from '../../kernel/addresses.ts';
import type { VirtualAddress } from '../protocol/instance-setup.ts';
import type { Announcer } from './garp-announcer.ts';
import { createChangeLogger, type Log } from './journal-log.ts';

const MAX_ADDRESSES_SHOWN = 5;

export class VirtualAddresses {
  readonly #kernel: Addresses;
  readonly #announcer: Announcer;
  readonly #logChange: ReturnType<typeof createChangeLogger>;

  constructor(kernel: Addresses, announcer: Announcer, log: Log) {
    this.#kernel = kernel;
    this.#announcer = announcer;
    this.#logChange = createChangeLogger(log);
  }

  /** Adds the addresses. For an address that already exists, this renews its lifetime. */
  addOrRenew(addresses: readonly VirtualAddress[], validSeconds: number): void {
    const errors = this.#kernel.addAll(addresses.map((vip) => ({ ...vip, validSeconds })));
    for (const [at, vip] of addresses.entries())
      this.#logChange(`adding ${vip.address} to ${vip.interface}`, 'error', errors[at]?.message);
  }

  release(addresses: readonly VirtualAddress[]): void {
    this.#announcer.cancel(addresses);
    for (const [at, error] of this.#kernel.removeAll(addresses).entries())
      if (error !== undefined) this.#logChange(`removing ${addresses[at]?.address}`, 'error', error.message);
  }

  /**
   * Waits until the kernel has a local route for each address (see {@link Addresses.awaitUsable}). On a timeout, a
   * warning is logged and the VRRP state transition continues.
   */
  awaitUsable(addresses: readonly VirtualAddress[]): void {
    const shown = addresses.slice(0, MAX_ADDRESSES_SHOWN).map(({ address }) => address);
    const what = `local route for ${shown.join(', ')}${addresses.length > shown.length ? ' and others' : ''}`;
    const isUsable = this.#kernel.awaitUsable(addresses);
    this.#logChange(
      what,
      'warning',
      isUsable
        ? undefined
        : `timed out waiting for the ${what}: until the kernel adds this route, it treats the VIP as another host's address and may send ICMP redirects to clients`,
    );
  }

  /**
   * Waits until the addresses are usable, and then announces each address `rounds` times.
   * @param intervalMs - minimum time between two announcements on one interface
   */
  announce(addresses: readonly VirtualAddress[], rounds: number, intervalMs: number): void {
    this.awaitUsable(addresses);
    this.#announcer.announce(addresses, rounds, intervalMs);
  }
}
