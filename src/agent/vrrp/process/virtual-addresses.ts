/** Adds VIPs to the kernel, renews their lifetimes, announces them and removes them. */
import type { Addresses } from '../../kernel/addresses.ts';
import type { VirtualAddress } from '../protocol/instance-setup.ts';
import type { Announcer } from './garp-announcer.ts';
import { createChangeLogger, type Log } from './journal-log.ts';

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
    for (const vip of addresses) {
      const error = this.#kernel.add({ ...vip, validSeconds });
      this.#logChange(`adding ${vip.address} to ${vip.interface}`, 'error', error?.message);
    }
  }

  release(addresses: readonly VirtualAddress[]): void {
    this.#announcer.cancel(addresses);
    for (const vip of addresses) {
      const error = this.#kernel.remove(vip);
      if (error !== undefined) this.#logChange(`removing ${vip.address}`, 'error', error.message);
    }
  }

  /**
   * Waits until the kernel has a local route for each address (see {@link Addresses.awaitUsable}). On a timeout, a
   * warning is logged and the VRRP state transition continues.
   */
  awaitUsable(addresses: readonly VirtualAddress[]): void {
    const what = `local route for ${addresses.map(({ address }) => address).join(', ')}`;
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
