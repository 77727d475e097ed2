/**
 * Types and loader for the native addon (native/rawio.c). In a release the addon is next to the JavaScript bundle. In a
 * Git clone or an installed package it is in dist/native/<arch>/. The addon's functions return a number ≥ 0 on success
 * and −errno on failure. They never throw for an errno.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';

/** An opaque handle for a watched descriptor, used with {@link Rawio.pollUpdate} and {@link Rawio.pollStop}. */
export type PollHandle = { readonly __pollHandle: never };

export interface Rawio {
  /** Creates a socket with socket(2). The flags SOCK_CLOEXEC and SOCK_NONBLOCK are always added. */
  socket(domain: number, type: number, protocol: number): number;
  bind(fd: number, address: Uint8Array): number;
  connect(fd: number, address: Uint8Array): number;
  getsockname(fd: number, into: Uint8Array): number;
  setsockopt(fd: number, level: number, name: number, value: Uint8Array): number;
  /** Attaches a classic BPF program to a socket (socket(7), SO_ATTACH_FILTER). */
  attachFilter(fd: number, program: Uint8Array): number;
  getsockopt(fd: number, level: number, name: number, into: Uint8Array): number;
  sendmsg(fd: number, data: Uint8Array, address: Uint8Array | null, control: Uint8Array | null, flags: number): number;
  /**
   * Receives data with recvmsg(2).
   * @param meta - receives the fields listed in {@link META}
   */
  recvmsg(fd: number, into: Uint8Array, address: Uint8Array | null, meta: Int32Array | null, flags: number): number;
  close(fd: number): number;
  ifIndex(name: string): number;
  /**
   * Reads the MAC address of an Ethernet interface (netdevice(7), SIOCGIFHWADDR). `fd` can be any socket. Returns
   * −EINVAL for other interface types.
   */
  ifMac(fd: number, name: string, into: Uint8Array): number;
  /**
   * Watches a file descriptor, and calls `callback` with UV_READABLE (1) or UV_WRITABLE (2) when the descriptor is
   * ready. A pending socket error counts as readable. An exception in the callback becomes an uncaughtException. Call
   * {@link pollStop} before closing the descriptor.
   */
  poll(fd: number, events: number, callback: (events: number) => void): PollHandle | number;
  pollUpdate(handle: PollHandle, events: number): number;
  /** Stops watching a file descriptor. Call this only once, because the handle is invalid afterwards. */
  pollStop(handle: PollHandle): number;
  /** Sets whether a watched descriptor keeps the process from exiting. By default it does. */
  pollRef(handle: PollHandle, keepsAlive: 0 | 1): number;
  /** Creates an epoll(7) descriptor. */
  epoll(): number;
  /**
   * Adds `fd` to an epoll descriptor, which watches `fd` until `fd` is closed.
   * @param events - EPOLLIN and similar flags
   * @param token - identifies `fd` in the results of {@link epollWait}
   */
  epollAdd(epoll: number, fd: number, events: number, token: number): number;
  /**
   * Reads the pending events of an epoll descriptor without blocking.
   * @param into - receives pairs of token and events
   * @returns the number of pairs
   */
  epollWait(epoll: number, into: Int32Array): number;
  /** Releases free pages of the C heap to the kernel. The result is 1 if any pages were released, otherwise 0. */
  trimHeap(): number;
  /** Sets the scheduling policy and priority of one thread (sched_setscheduler(2)). */
  setScheduler(thread: number, policy: number, priority: number): number;
}

/** Indices into the `meta` array of {@link Rawio.recvmsg}. A field that the kernel did not supply is −1. */
export const META = {
  addressLength: 0,
  flags: 1,
  ttl: 2,
  ifindex: 3,
  tos: 4,
  /** The index of the field that contains the length of the destination address in bytes: 0, 4 or 16. */
  destinationLength: 5,
  /** The index of the first of four 32-bit words that contain the destination address in network byte order. */
  destination: 6,
  size: 10,
} as const;

export const READABLE = 1;

let loaded: Rawio | undefined;

/**
 * Loads the native addon on the first call, and returns it.
 * @throws Error if the addon is not found (the message lists the paths tried) or cannot be loaded
 */
export function loadRawio(): Rawio {
  loaded ??= load();
  return loaded;
}

function load(): Rawio {
  const here = import.meta.dirname;
  const candidates = [
    resolve(here, 'rawio.node'),
    resolve(here, 'native', process.arch, 'rawio.node'),
    resolve(here, '../../../dist/native', process.arch, 'rawio.node'),
  ];
  const found = candidates.find((path) => existsSync(path));
  if (found === undefined) {
    throw new Error(
      `cannot find the native addon (tried ${candidates.join(', ')}); in a git clone, run: npm run build`,
    );
  }
  return createRequire(import.meta.url)(found) as Rawio;
}
