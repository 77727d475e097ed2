/** Addresses that a director holds by itself, without VRRP: there while the process lives, gone a minute after it died for good. */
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

  update(wanted: readonly VirtualAddress[]): void {
    this.#addresses.release(this.#held.filter((address) => !wanted.some((other) => isSameAddress(address, other))));
    const added = wanted.filter((address) => !this.#held.some((other) => isSameAddress(address, other)));
    this.#held = wanted;
    this.#addresses.addOrRenew(wanted, LIFETIME_SECONDS);
    this.#addresses.announce(added, ANNOUNCEMENT_ROUNDS, 0);
    this.#scheduleRenewal();
  }

  /** Puts back what someone deleted. @param present whether the kernel has it. */
  restoreMissing(isPresent: (address: VirtualAddress) => boolean): void {
    const missing = this.#held.filter((address) => !isPresent(address));
    this.#addresses.addOrRenew(missing, LIFETIME_SECONDS);
    this.#addresses.announce(missing, 1, 0);
  }

  /** @param release whether the addresses go, or stay for the next process. */
  stop(release: boolean): void {
    this.#cancel();
    const held = this.#held;
    this.#held = []; // what goes now is not to come back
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
