/** Sealed datagrams from and to this director's own address: opened as soon as address and key are there, and again when not. */

import type { Address } from '../../model/address.ts';
import { PEER_SYNC_PORT } from '../../model/config/peer-sync.ts';
import type { DatagramSocket, Datagrams } from '../kernel/datagrams.ts';
import { signDatagram, verifyDatagram } from './datagram-signature.ts';
import { PeerSyncKeys } from './shared-keys.ts';

/** No message of ours is longer. */
const MAX_DATAGRAM_BYTES = 16_384;

export interface SignedTransportOptions {
  readonly datagrams: Datagrams;
  readonly keyPath: string;
  readonly wall: () => number;
  /** @param bytes what was sealed; undefined: with none of our keys */
  readonly onMessage: (bytes: Uint8Array | undefined, source: Address) => void;
}

export class SignedTransport {
  readonly #options: SignedTransportOptions;
  readonly #keys: PeerSyncKeys;
  #open: { readonly at: Address; readonly socket: DatagramSocket } | null = null;
  #problem: string | null = null;

  constructor(options: SignedTransportOptions) {
    this.#options = options;
    this.#keys = new PeerSyncKeys(options.keyPath, options.wall);
  }

  /** Reads the key again, and has a socket at `address` if there is a key; undefined: none. */
  bind(address: Address | undefined): void {
    this.#keys.refresh();
    const wanted = this.hasKey ? address : undefined;
    if (this.#open?.at === wanted) return;
    this.close();
    if (wanted === undefined) return;
    const socket = this.#options.datagrams.open(
      { address: wanted, port: PEER_SYNC_PORT },
      {
        onOpen: () => {
          this.#problem = null;
        },
        onDatagram: (bytes, source) => this.#receive(bytes, source),
        onError: (problem, isClosed) => {
          if (!isClosed || this.#open?.socket !== socket) return; // one that was not sent is missed by the other side
          this.#open = null;
          this.#problem = problem;
        },
      },
    );
    this.#open = { at: wanted, socket };
  }

  /** Once a key, the former first: who has both needs no third, who has one only is not puzzled by the other. */
  send(bytes: Uint8Array, to: Address): void {
    for (const key of this.#keys.all.toReversed()) this.#open?.socket.send(signDatagram(bytes, key), to);
  }

  get hasKey(): boolean {
    return this.#keys.all.length > 0;
  }

  /** Fingerprint of the key in the file, read now. */
  key(): string | null {
    this.#keys.refresh();
    return this.#keys.id;
  }

  /** Why nothing is sent, one clause; null: it is. */
  get problem(): string | null {
    return this.hasKey ? this.#problem : this.#keys.error;
  }

  close(): void {
    this.#open?.socket.close();
    this.#open = null;
  }

  #receive(datagram: Uint8Array, source: Address): void {
    if (datagram.length <= MAX_DATAGRAM_BYTES)
      this.#options.onMessage(verifyDatagram(datagram, this.#keys.all), source);
  }
}
