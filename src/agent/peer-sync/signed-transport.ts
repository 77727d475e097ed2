/**
 * Sends and receives signed UDP datagrams on this director's address. The socket opens once the address and the key
 * exist, and reopens after a failure.
 */

import type { Address } from '../../model/address.ts';
import { PEER_SYNC_PORT } from '../../model/config/peer-sync-settings.ts';
import type { DatagramSocket, Datagrams } from '../kernel/peer-udp-sockets.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { signDatagram, verifyDatagram } from '../runtime/signatures.ts';
import { PeerSyncKeys } from './shared-keys.ts';

/** The maximum size of a valid peer sync datagram. It is large only with hundreds of VRRP instances. */
const MAX_DATAGRAM_BYTES = 60_000;

export interface SignedTransportOptions extends Runtime {
  readonly datagrams: Datagrams;
  readonly keyPath: string;
  /**
   * Called for each received datagram.
   * @param bytes - the payload, or undefined if no key matches its signature
   */
  readonly onMessage: (bytes: Uint8Array | undefined, source: Address) => void;
}

export class SignedTransport {
  readonly #options: SignedTransportOptions;
  readonly #keys: PeerSyncKeys;
  #open: { readonly at: Address; readonly socket: DatagramSocket } | null = null;
  #problem: string | null = null;

  constructor(options: SignedTransportOptions) {
    this.#options = options;
    this.#keys = new PeerSyncKeys(options, options.keyPath);
  }

  /** Re-reads the key and, if there is one, binds the socket to `address`. An undefined address closes the socket. */
  bind(address: Address | undefined): void {
    this.#keys.refresh();
    const bindAddress = this.hasKey ? address : undefined;
    if (this.#open?.at === bindAddress) return;
    this.close();
    if (bindAddress === undefined) return;
    const socket = this.#options.datagrams.open(
      { address: bindAddress, port: PEER_SYNC_PORT },
      {
        onOpen: () => {
          this.#problem = null;
        },
        onDatagram: (bytes, source) => this.#receive(bytes, source),
        onError: (problem, isClosed) => {
          if (!isClosed || this.#open?.socket !== socket) return; // ignore send errors: the peer notices missing messages
          this.#open = null;
          this.#problem = problem;
        },
      },
    );
    this.#open = { at: bindAddress, socket };
  }

  /**
   * Sends one signed copy of a message for each key, oldest key first. During a key change, a peer that has only the
   * old key accepts the first copy and ignores the second.
   */
  send(encode: (key: Uint8Array) => Uint8Array, to: Address): void {
    for (const key of this.#keys.all.toReversed()) this.#open?.socket.send(signDatagram(encode(key), key), to);
  }

  get keys(): readonly Uint8Array[] {
    return this.#keys.all;
  }

  get hasKey(): boolean {
    return this.#keys.all.length > 0;
  }

  /** Re-reads the key files. A fingerprint is null if there is no such key. */
  readFingerprints(): { key: string | null; nextKey: string | null } {
    this.#keys.refresh();
    return { key: this.#keys.id, nextKey: this.#keys.nextId };
  }

  /** The reason why no datagram can be sent, or null if sending is possible. */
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
