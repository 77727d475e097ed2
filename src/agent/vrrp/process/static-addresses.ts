/**
 * VIPs that are assigned to a director without VRRP. Their lifetimes are renewed while the process runs. They expire
 * within a minute if the process dies and is not restarted.
 */
import type { Clock } from '../../kernel/clock.ts';
import type { VirtualAddress } from '../protocol/instance-setup.ts';
import type { VirtualAddresses } from './virtual-addresses.ts';

const LIFETIME_SECONDS = 60;
const RENEW_INTERVAL_MS = 20_000;
const ANNOUNCEMENT_ROUNDS = 5;

export class StaticAddresses {
  readonly #addresses: VirtualAddresses;
  readonly #clock: Clock;
  #held: readonly VirtualAddress[] = [];
  #cancel: () => void = () => undefined;

  constructor(addresses: VirtualAddresses, clock: Clock) {
    this.#addresses = addresses;
    this.#clock = clock;
  }

  update(desired: readonly VirtualAddress[]): void {
    this.#addresses.release(this.#held.filter((address) => !desired.some((other) => isSameAddress(address, other))));
    const added = desired.filter((address) => !this.#held.some((other) => isSameAddress(address, other)));
    this.#held = desired;
    this.#addresses.addOrRenew(desired, LIFETIME_SECONDS);
    this.#addresses.announce(added, ANNOUNCEMENT_ROUNDS, 0);
    this.#scheduleRenewal();
  }

  /**
   * Adds back addresses that another program deleted.
   * @param isPresent - whether the kernel has the address
   */
  restoreMissing(isPresent: (address: VirtualAddress) => boolean): void {
    const missing = this.#held.filter((address) => !isPresent(address));
    this.#addresses.addOrRenew(missing, LIFETIME_SECONDS);
    this.#addresses.announce(missing, 1, 0);
  }

  /**
   * Stops renewing the lifetimes of the addresses.
   * @param release - true removes the addresses; false leaves them for the next process
   */
  stop(release: boolean): void {
    this.#cancel();
    const held = this.#held;
    this.#held = []; // Cleared first, so that the released addresses are not restored.
    if (release) this.#addresses.release(held);
  }

  #scheduleRenewal(): void {
    this.#cancel();
    if (this.#held.length === 0) return;
    this.#cancel = this.#clock.setTimer(this.#clock.now() + RENEW_INTERVAL_MS, () => {
      this.#addresses.addOrRenew(this.#held, LIFETIME_SECONDS);
      this.#scheduleRenewal();
    });
  }
}

function isSameAddress(address: VirtualAddress, other: VirtualAddress): boolean {
  return (
    address.address === other.address &&
    address.interface === other.interface &&
    address.prefixLength === other.prefixLength
  );
}
