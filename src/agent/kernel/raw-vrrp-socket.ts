/**
 * Implements {@link VrrpNetwork} with raw sockets. A socket is reopened when its interface is
 * recreated.
 */
import { type Address, addressFromBytes, getFamily } from '../../model/address.ts';
import { AH_PROTOCOL } from '../wire/vrrp-ah.ts';
import type { Addresses } from './addresses.ts';
import type { Clock } from './clock.ts';
import { KernelError } from './kernel-error.ts';
import { AF_INET, AF_INET6, EAGAIN, ENETDOWN, ENODEV, ENXIO, IPPROTO_VRRP, SOCK_RAW } from './linux-abi.ts';
import { META, type PollHandle, type Rawio, READABLE } from './rawio.ts';
import { decodeSockaddr, encodeInetSockaddr, encodePacketInfo } from './socket-address.ts';
import { enlargeBuffers } from './socket-buffers.ts';
import type { VrrpHandlers, VrrpNetwork, VrrpPacket, VrrpSocket, VrrpSocketOptions } from './vrrp-socket.ts';
import { listVrrpSocketOptions } from './vrrp-socket-options.ts';

/**
 * The size of the receive buffer. It is larger than the longest VRRP packet: 60 bytes (IPv4 header) + 8 bytes (VRRP
 * header) + 255 addresses of 16 bytes + an optional HMAC signature appended to the advertisement.
 */
const RECEIVE_BYTES = 8192;
/**
 * The number of reads each time the socket becomes readable is limited, so that a flood of packets does not delay the
 * advertisement timers. The limit is this many reads more than {@link VrrpHandlers.countExpected}.
 */
const SPARE_READS = 64;
const MAX_READS = 4096;
/** How long to wait before a socket that could not be opened is tried again. */
const RETRY_INTERVAL_MS = 1_000;

interface Dependencies {
  readonly rawio: Rawio;
  readonly clock: Clock;
  readonly addresses: Addresses;
}

interface OpenSocket {
  readonly fd: number;
  readonly ifindex: number;
  readonly poll: PollHandle;
  /** The control message that selects the source address. */
  readonly control: Uint8Array;
  readonly destinations: Map<Address, Uint8Array>;
}

/**
 * Returns a {@link VrrpNetwork} that opens raw sockets for VRRP.
 * @param dependencies - `addresses` reports when interfaces are created and deleted
 */
export function openVrrpNetwork(dependencies: Dependencies): VrrpNetwork {
  return { open: (options, handlers) => new RawVrrpSocket(dependencies, options, handlers) };
}

class RawVrrpSocket implements VrrpSocket {
  readonly #dependencies: Dependencies;
  readonly #options: VrrpSocketOptions;
  readonly #handlers: VrrpHandlers;
  readonly #receiveBuffer = new Uint8Array(RECEIVE_BYTES);
  readonly #from = new Uint8Array(28);
  readonly #meta = new Int32Array(META.size);
  readonly #stopWatching: () => void;
  #open: OpenSocket | undefined;
  #closed = false;
  #cancelRetry: () => void = () => undefined;

  constructor(dependencies: Dependencies, options: VrrpSocketOptions, handlers: VrrpHandlers) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#handlers = handlers;
    this.#stopWatching = dependencies.addresses.watch({
      onLink: ({ name }) => {
        if (name === options.interface) this.#reopenIfReplaced();
      },
      onAddress: () => {},
      onLost: () => this.#reopenIfReplaced(),
    });
    // Report the error asynchronously, because the caller does not have the socket until the constructor returns.
    const ifindex = dependencies.rawio.ifIndex(options.interface);
    const problem = this.#reopen(ifindex);
    if (problem !== undefined) queueMicrotask(() => this.#reportOpenResult(ifindex, problem));
  }

  send(payload: Uint8Array, destination: Address): KernelError | undefined {
    const errno = this.#open === undefined ? ENODEV : this.#sendOn(this.#open, payload, destination);
    if (errno === 0) return undefined;
    const target = `to ${destination} dev ${this.#options.interface}`;
    return new KernelError({ operation: 'send VRRP packet', target, errno });
  }

  #sendOn({ fd, ifindex, control, destinations }: OpenSocket, payload: Uint8Array, destination: Address): number {
    const to = destinations.get(destination) ?? encodeInetSockaddr(destination, 0, ifindex);
    destinations.set(destination, to);
    const result = this.#dependencies.rawio.sendmsg(fd, payload, to, control, 0);
    if (result === -ENODEV || result === -ENXIO) this.#reopenIfReplaced();
    return Math.max(0, -result);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopWatching();
    this.#cancelRetry();
    this.#release();
  }

  /**
   * Reopens the socket if the interface name now refers to another interface. This is needed because a socket stays
   * bound to the old interface index.
   */
  #reopenIfReplaced(): void {
    const ifindex = this.#dependencies.rawio.ifIndex(this.#options.interface);
    if (this.#closed || ifindex === this.#open?.ifindex) return;
    this.#reportOpenResult(ifindex, this.#reopen(ifindex));
  }

  /** Reports the result of an attempt to open the socket, and schedules the next attempt if it has failed. */
  #reportOpenResult(ifindex: number, problem: KernelError | undefined): void {
    if (this.#closed) return;
    const { clock } = this.#dependencies;
    // A missing interface is a fault of its own, and the kernel reports when the interface appears.
    const openProblem = ifindex === -ENODEV ? undefined : problem;
    this.#cancelRetry();
    if (openProblem !== undefined)
      this.#cancelRetry = clock.setTimer(clock.now() + RETRY_INTERVAL_MS, () => this.#reopenIfReplaced());
    if (problem !== undefined) this.#handlers.onError(problem);
    this.#handlers.onOpenProblem?.(openProblem);
  }

  #reopen(ifindex: number): KernelError | undefined {
    this.#release();
    const { rawio } = this.#dependencies;
    const context = { operation: 'open VRRP socket', target: `dev ${this.#options.interface}` };
    if (ifindex < 0)
      return new KernelError({
        ...context,
        errno: -ifindex,
        ...(ifindex === -ENODEV ? { detail: 'no such interface' } : {}),
      });
    const { family, usesAh } = this.#options;
    const fd = rawio.socket(family === 4 ? AF_INET : AF_INET6, SOCK_RAW, usesAh ? AH_PROTOCOL : IPPROTO_VRRP);
    if (fd < 0) return new KernelError({ ...context, errno: -fd });
    for (const { level, name, value, isOptional } of listVrrpSocketOptions(this.#options, ifindex)) {
      const result = rawio.setsockopt(fd, level, name, value);
      if (result < 0 && !isOptional) {
        rawio.close(fd);
        return new KernelError({
          ...context,
          errno: -result,
          detail: `setting socket option ${name} at level ${level} failed`,
        });
      }
    }
    enlargeBuffers(rawio, fd);
    const poll = rawio.poll(fd, READABLE, () => this.#read());
    if (typeof poll === 'number') {
      rawio.close(fd);
      return new KernelError({ ...context, errno: -poll });
    }
    this.#open = {
      fd,
      ifindex,
      poll,
      control: encodePacketInfo(this.#options.source, ifindex),
      destinations: new Map(),
    };
    return undefined;
  }

  #release(): void {
    if (this.#open === undefined) return;
    this.#dependencies.rawio.pollStop(this.#open.poll);
    this.#dependencies.rawio.close(this.#open.fd);
    this.#open = undefined;
  }

  /**
   * Reads the queued packets. A handler may close the socket, so the loop checks before each read that the socket is
   * still open.
   */
  #read(): void {
    for (let count = 0, limit = SPARE_READS; this.#open !== undefined && count < limit; count++) {
      if (count === SPARE_READS - 1) limit = Math.min(limit + (this.#handlers.countExpected?.() ?? 0), MAX_READS);
      const length = this.#dependencies.rawio.recvmsg(this.#open.fd, this.#receiveBuffer, this.#from, this.#meta, 0);
      if (length === -EAGAIN) return;
      if (length < 0) {
        this.#onReadError(-length);
        return;
      }
      const packet = this.#parsePacket(length);
      if (packet !== undefined && this.#isForUs(packet)) this.#handlers.onPacket(packet);
    }
  }

  /**
   * Reports a read error. ENETDOWN is ignored: it occurs once when the link goes down, and the kernel's link event
   * already reports that.
   */
  #onReadError(errno: number): void {
    if (errno === ENETDOWN) return;
    const target = `dev ${this.#options.interface}`;
    this.#handlers.onError(new KernelError({ operation: 'receive VRRP packets', target, errno }));
  }

  /**
   * Parses the packet in the receive buffer. A raw IPv4 socket delivers the IP header, but a raw IPv6 socket does not.
   */
  #parsePacket(length: number): VrrpPacket | undefined {
    const { family, usesAh } = this.#options;
    const header = family === 4 ? ((this.#receiveBuffer[0] ?? 0) & 0x0f) * 4 : 0;
    const destinationLength = this.#meta[META.destinationLength] ?? 0;
    if (length < header || length === RECEIVE_BYTES || destinationLength === 0) return undefined;
    const destination = new Uint8Array(this.#meta.buffer, META.destination * 4, destinationLength);
    return {
      payload: this.#receiveBuffer.slice(header, length),
      ...(usesAh && { ipHeader: this.#receiveBuffer.slice(0, header) }),
      source: decodeSockaddr(this.#from, family),
      destination: addressFromBytes(destination),
      ttl: this.#meta[META.ttl] ?? -1,
      ifindex: this.#meta[META.ifindex] ?? -1,
      receivedAtMs: this.#dependencies.clock.now(),
    };
  }

  #isForUs({ source, destination }: VrrpPacket): boolean {
    const ownAddress = this.#options.source;
    if (source === ownAddress || getFamily(source) !== this.#options.family) return false;
    return (
      destination === ownAddress || (this.#options.transport === 'multicast' && destination === this.#options.group)
    );
  }
}
