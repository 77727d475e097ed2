/**
 * A minimal TCP connection on a bare file descriptor, for request-response probes. It is used because a Node stream
 * needs three times the CPU, mostly for features that probes do not use.
 */

import { getErrnoName } from './kernel-error.ts';
import { EAGAIN } from './linux-abi.ts';
import type { Rawio } from './rawio.ts';
import { EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP } from './socket-poller.ts';

/** The methods of a TCP connection that probes use. Node's sockets also implement this interface. */
export interface ProbeConnection {
  on(event: 'data', listener: (data: Buffer) => void): unknown;
  /** The 'end' event means that the peer has closed its side of the connection. */
  on(event: 'end', listener: () => void): unknown;
  on(event: 'error', listener: (error: NodeJS.ErrnoException) => void): unknown;
  write(data: string | Uint8Array): unknown;
}

const RECEIVE_BYTES = 65_536;
/**
 * The receive buffer. All connections can share it, because received data is copied before it is passed to a listener.
 */
const receiveBuffer = new Uint8Array(RECEIVE_BYTES);

type Listener = (value?: unknown) => void;

export class RawConnection implements ProbeConnection {
  readonly #rawio: Rawio;
  readonly #fd: number;
  readonly #listeners: { data?: Listener; end?: Listener; error?: Listener } = {};
  #unsent: Uint8Array | undefined;
  #isClosed = false;

  constructor(rawio: Rawio, fd: number) {
    this.#rawio = rawio;
    this.#fd = fd;
  }

  /** Sets the listener for an event. Each event has only one listener, so any previous listener is replaced. */
  on(event: 'data' | 'end' | 'error', listener: (value: never) => void): this {
    this.#listeners[event] = listener as Listener;
    return this;
  }

  write(data: string | Uint8Array): void {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    this.#unsent = this.#unsent === undefined ? bytes : Buffer.concat([this.#unsent, bytes]);
    this.#flush();
  }

  /** Handles the edge-triggered epoll events of this connection. */
  handleEvents(events: number): void {
    if ((events & EPOLLOUT) !== 0 && this.#unsent !== undefined) this.#flush();
    if ((events & ~EPOLLOUT) !== 0) this.#read(events);
  }

  /** Closes the descriptor. No events are emitted afterwards. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#rawio.close(this.#fd);
  }

  #flush(): void {
    if (this.#isClosed || this.#unsent === undefined) return;
    const sent = this.#rawio.sendmsg(this.#fd, this.#unsent, null, null, 0);
    if (sent === -EAGAIN) return;
    if (sent < 0) this.#fail(-sent);
    else this.#unsent = sent < this.#unsent.length ? this.#unsent.subarray(sent) : undefined;
  }

  /**
   * Reads the available data. A FIN after the data is visible in the event flags, so it needs no extra read. After a
   * TCP reset, one extra read is needed to get the errno.
   */
  #read(events: number): void {
    const isPeerClosed = (events & (EPOLLRDHUP | EPOLLHUP)) !== 0;
    const hasFailed = (events & EPOLLERR) !== 0;
    let length = RECEIVE_BYTES;
    // Stop when a read does not fill the buffer, because the socket then has no more data (see edge-triggered events in
    // epoll(7)).
    while ((length === RECEIVE_BYTES || (hasFailed && length > 0)) && !this.#isClosed) {
      length = this.#rawio.recvmsg(this.#fd, receiveBuffer, null, null, 0);
      if (length > 0) this.#listeners.data?.(Buffer.from(receiveBuffer.subarray(0, length)));
    }
    if (this.#isClosed || length === -EAGAIN) return;
    if (length < 0) this.#fail(-length);
    else if (length === 0 || isPeerClosed) this.#listeners.end?.();
  }

  #fail(errno: number): void {
    const code = getErrnoName(errno);
    if (!this.#isClosed) this.#listeners.error?.(Object.assign(new Error(code), { code }));
  }
}

/** The epoll events to watch on a raw connection. */
export const CONNECTION_EVENTS = EPOLLIN | EPOLLOUT | EPOLLRDHUP;
