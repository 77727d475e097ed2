/**
 * A TCP connection that is no more than its descriptor: for a question and its answer. Node's own stream takes three times the
 * processor time, most of it for what a probe never asks of it.
 */

import { getErrnoName } from './kernel-error.ts';
import { EAGAIN } from './linux-abi.ts';
import { EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP } from './poller.ts';
import type { Rawio } from './rawio.ts';

/** What a probe needs of a connection; Node's sockets have it, too. */
export interface ProbeConnection {
  on(event: 'data', listener: (data: Buffer) => void): unknown;
  /** The other side has said all. */
  on(event: 'end', listener: () => void): unknown;
  on(event: 'error', listener: (error: NodeJS.ErrnoException) => void): unknown;
  write(data: string | Uint8Array): unknown;
}

const RECEIVE_BYTES = 65_536;
/** One for all: what is received is copied before anybody sees it. */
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

  /** One listener an event. */
  on(event: 'data' | 'end' | 'error', listener: (value: never) => void): this {
    this.#listeners[event] = listener as Listener;
    return this;
  }

  write(data: string | Uint8Array): void {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    this.#unsent = this.#unsent === undefined ? bytes : Buffer.concat([this.#unsent, bytes]);
    this.#flush();
  }

  /** Of the poller, which says each change once. */
  handleEvents(events: number): void {
    if ((events & EPOLLOUT) !== 0 && this.#unsent !== undefined) this.#flush();
    if ((events & ~EPOLLOUT) !== 0) this.#read(events);
  }

  /** Nothing is heard after it, and the descriptor is gone. */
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

  /** An end that stands behind what is there needs no question of its own; a reset does. */
  #read(events: number): void {
    const isPeerClosed = (events & (EPOLLRDHUP | EPOLLHUP)) !== 0;
    const hasFailed = (events & EPOLLERR) !== 0;
    let length = RECEIVE_BYTES;
    // Less than there was room for: that was all (epoll(7), on edge-triggered events).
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

/** What a line is watched for from its beginning. */
export const CONNECTION_EVENTS = EPOLLIN | EPOLLOUT | EPOLLRDHUP;
