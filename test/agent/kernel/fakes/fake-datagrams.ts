/** In-memory UDP. A datagram is delivered to the socket that is open at its destination address. */

import type { DatagramHandlers, Datagrams } from '../../../../src/agent/kernel/peer-udp-sockets.ts';
import type { Address } from '../../../../src/model/address.ts';

export interface SentDatagram {
  readonly from: Address;
  readonly to: Address;
  readonly bytes: Uint8Array;
}

/** Delivery is immediate and in order. Addresses in {@link cut} can neither send nor receive. */
export class FakeDatagrams implements Datagrams {
  readonly sent: SentDatagram[] = [];
  readonly cut = new Set<string>();
  /** Addresses that no host has. Opening a socket on one of them fails. */
  readonly missing = new Set<string>();
  readonly #open = new Map<Address, DatagramHandlers>();

  open({ address }: { readonly address: Address }, handlers: DatagramHandlers) {
    if (this.missing.has(address)) queueMicrotask(() => handlers.onError(`bind EADDRNOTAVAIL ${address}`, true));
    else {
      this.#open.set(address, handlers);
      queueMicrotask(() => handlers.onOpen());
    }
    return {
      send: (bytes: Uint8Array, to: Address) => {
        if (this.#open.get(address) !== handlers || this.cut.has(address)) return;
        this.sent.push({ from: address, to, bytes });
        this.deliver(bytes, address, to);
      },
      close: () => {
        if (this.#open.get(address) === handlers) this.#open.delete(address);
      },
    };
  }

  /** Delivers a datagram as if `source` had sent it. */
  deliver(bytes: Uint8Array, source: Address, to: Address): void {
    if (!this.cut.has(to)) this.#open.get(to)?.onDatagram(bytes, source);
  }
}
