/**
 * Moves the VIPs of a lame duck (a former MASTER that still serves its old connections) to the loopback interface.
 * There the VIPs are not announced and, with arp_ignore=1, the host does not answer ARP requests for them. Packets that
 * the new MASTER forwards are still accepted. The kernel removes the VIPs when their lifetime expires.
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

  /**
   * Adds the VIPs to the loopback before removing them from their interfaces, so that the host accepts packets for them
   * at all times.
   */
  moveToLoopback(addresses: readonly VirtualAddress[], validSeconds: number): void {
    const moved = this.#listMovable(addresses);
    const errors = this.#kernel.addAll(moved.map((vip) => ({ ...vip, label: null, broadcast: null, validSeconds })));
    for (const [at, { address }] of moved.entries())
      this.#logChange(`adding ${address} to ${LOOPBACK}`, 'error', errors[at]?.message);
    this.#virtual.awaitUsable(addresses);
    this.#virtual.release(addresses);
  }

  removeFromLoopback(addresses: readonly VirtualAddress[]): void {
    this.#virtual.awaitUsable(addresses); // Wait until the VIPs are usable on their interfaces, if they were added back.
    const moved = this.#listMovable(addresses);
    for (const [at, error] of this.#kernel.removeAll(moved).entries())
      if (error !== undefined)
        this.#logChange(`removing ${moved[at]?.address} from ${LOOPBACK}`, 'error', error.message);
  }

  #listMovable(addresses: readonly VirtualAddress[]): ReturnType<typeof toLoopbackAddress>[] {
    const permanent = this.#listPermanentAddresses();
    return addresses.filter((vip) => vip.interface !== LOOPBACK && !permanent.has(vip.address)).map(toLoopbackAddress);
  }

  /**
   * Lists the permanent addresses on the loopback. They were not added by this process. For example, the host may also
   * be a realserver.
   */
  #listPermanentAddresses(): ReadonlySet<Address> {
    try {
      const loopback = this.#kernel.links().find(({ name }) => name === LOOPBACK)?.index;
      const onLoopback = this.#kernel.addresses().filter(({ ifindex }) => ifindex === loopback);
      return new Set(onLoopback.filter(({ validSeconds }) => validSeconds === null).map(({ address }) => address));
    } catch (error) {
      this.#logChange('reading addresses', 'error', (error as Error).message);
      return new Set();
    }
  }
}

/**
 * Returns the settings of a VIP on the loopback. The address gets host scope, so that it is never chosen as the source
 * of outgoing traffic.
 */
function toLoopbackAddress({ address }: VirtualAddress) {
  return { interface: LOOPBACK, address, prefixLength: getHostPrefix(address), scope: 'host' } as const;
}
