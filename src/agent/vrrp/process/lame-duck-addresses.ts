/**
 * Addresses of a lame duck: on the loopback, where nobody is told of them and (with arp_ignore 1) nobody is answered for them,
 * yet packets that another director sends here are still ours. The kernel ends them by itself.
 */

import { type Address, getHostPrefix } from '../../../model/address.ts';
import type { Addresses } from '../../kernel/addresses.ts';
import type { VirtualAddress } from '../protocol/instance-setup.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import type { VirtualAddresses } from './virtual-addresses.ts';

export const LOOPBACK = 'lo';

export class LameDuckAddresses {
  readonly #kernel: Addresses;
  readonly #virtual: VirtualAddresses;
  readonly #logChange: ReturnType<typeof createChangeLogger>;

  constructor(kernel: Addresses, virtual: VirtualAddresses, log: Log) {
    this.#kernel = kernel;
    this.#virtual = virtual;
    this.#logChange = createChangeLogger(log);
  }

  /** First here, then off their interfaces, so that at no moment the host does not know them. */
  moveToLoopback(addresses: readonly VirtualAddress[], validSeconds: number): void {
    const permanent = this.#listPermanentAddresses();
    for (const address of addresses) {
      if (address.interface !== LOOPBACK && !permanent.has(address.address)) {
        const error = this.#kernel.add({ ...toLoopbackAddress(address), label: null, broadcast: null, validSeconds });
        this.#logChange(`address ${address.address} on ${LOOPBACK}`, 'error', error?.message);
      }
    }
    this.#virtual.awaitUsable(addresses);
    this.#virtual.release(addresses);
  }

  removeFromLoopback(addresses: readonly VirtualAddress[]): void {
    this.#virtual.awaitUsable(addresses); // where they are back on their interfaces
    const permanent = this.#listPermanentAddresses();
    for (const address of addresses) {
      if (address.interface === LOOPBACK || permanent.has(address.address)) continue;
      const error = this.#kernel.remove(toLoopbackAddress(address));
      if (error !== undefined)
        this.#logChange(`removal of ${address.address} from ${LOOPBACK}`, 'error', error.message);
    }
  }

  /** What is there for ever is somebody else's: a realserver's own VIP, on a director that is both. */
  #listPermanentAddresses(): ReadonlySet<Address> {
    try {
      const loopback = this.#kernel.links().find(({ name }) => name === LOOPBACK)?.index;
      const onLoopback = this.#kernel.addresses().filter(({ ifindex }) => ifindex === loopback);
      return new Set(onLoopback.filter(({ validSeconds }) => validSeconds === null).map(({ address }) => address));
    } catch (error) {
      this.#logChange('reading of addresses', 'error', (error as Error).message);
      return new Set();
    }
  }
}

/** Never taken as the source of what the host sends to others. */
function toLoopbackAddress({ address }: VirtualAddress) {
  return { interface: LOOPBACK, address, prefixLength: getHostPrefix(address), scope: 'host' } as const;
}
