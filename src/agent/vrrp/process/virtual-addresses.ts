/** Puts virtual addresses into the kernel, renews and announces them, and takes them out. */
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

  /** Adds them, or renews those that are there. */
  addOrRenew(addresses: readonly VirtualAddress[], validSeconds: number): void {
    for (const address of addresses) {
      const error = this.#kernel.add({ ...address, validSeconds });
      this.#logChange(`address ${address.address} on ${address.interface}`, 'error', error?.message);
    }
  }

  release(addresses: readonly VirtualAddress[]): void {
    this.#announcer.cancel(addresses);
    for (const address of addresses) {
      const error = this.#kernel.remove(address);
      if (error !== undefined) this.#logChange(`removal of ${address.address}`, 'error', error.message);
    }
  }

  /** See {@link Addresses.awaitUsable}. Where it waits in vain a role is taken or left all the same, with a warning. */
  awaitUsable(addresses: readonly VirtualAddress[]): void {
    const what = `local route of ${addresses.map(({ address }) => address).join(', ')}`;
    const isUsable = this.#kernel.awaitUsable(addresses);
    this.#logChange(
      what,
      'warning',
      isUsable ? undefined : `the ${what} is not there in time: clients may be redirected`,
    );
  }

  /** @param intervalMs the least time between two announcements on one interface */
  announce(addresses: readonly VirtualAddress[], rounds: number, intervalMs: number): void {
    this.awaitUsable(addresses);
    this.#announcer.announce(addresses, rounds, intervalMs);
  }
}
