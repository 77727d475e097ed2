/**
 * Many short-lived descriptors, watched by one epoll of their own, which the process's loop watches as one. A watch costs one system
 * call this way and ends with its descriptor; libuv's own costs six (epoll_ctl four times, ioctl, and a close later in the loop).
 */
import { KernelError } from './kernel-error.ts';
import { type PollHandle, type Rawio, READABLE } from './rawio.ts';

/** epoll_ctl(2). */
export const EPOLLIN = 0x1;
export const EPOLLOUT = 0x4;
export const EPOLLERR = 0x8;
export const EPOLLHUP = 0x10;
export const EPOLLRDHUP = 0x2000;
/** Said once, and nothing after it. */
export const EPOLLONESHOT = 0x4000_0000;
/** Said once for each change, so that nothing has to be armed anew. */
export const EPOLLET = 0x8000_0000 | 0;

const MAX_READY_EVENTS = 64;
const MAX_TOKEN = 0x7fff_ffff;

export class Poller {
  readonly #rawio: Rawio;
  readonly #handlers = new Map<number, (events: number) => void>();
  readonly #ready = new Int32Array(2 * MAX_READY_EVENTS);
  #epoll = -1;
  #watch: PollHandle | undefined;
  #token = 0;

  constructor(rawio: Rawio) {
    this.#rawio = rawio;
  }

  /** @returns a token for {@link forget}, or −errno */
  watch(fd: number, events: number, handler: (events: number) => void): number {
    const watch = this.#open();
    do this.#token = this.#token === MAX_TOKEN ? 1 : this.#token + 1;
    while (this.#handlers.has(this.#token));
    const result = this.#rawio.epollAdd(this.#epoll, fd, events, this.#token);
    if (result < 0) return result;
    if (this.#handlers.size === 0) this.#rawio.pollRef(watch, 1);
    this.#handlers.set(this.#token, handler);
    return this.#token;
  }

  /** Whoever calls it closes the descriptor, too: that is what ends the kernel's part of it. */
  unwatch(token: number): void {
    if (this.#handlers.delete(token) && this.#handlers.size === 0 && this.#watch !== undefined)
      this.#rawio.pollRef(this.#watch, 0);
  }

  /** @throws KernelError */
  #open(): PollHandle {
    if (this.#watch !== undefined) return this.#watch;
    this.#epoll = this.#rawio.epoll();
    const watch = this.#epoll < 0 ? this.#epoll : this.#rawio.poll(this.#epoll, READABLE, () => this.#dispatch());
    if (typeof watch === 'number') throw new KernelError({ operation: 'watch sockets', target: '', errno: -watch });
    this.#rawio.pollRef(watch, 0);
    this.#watch = watch;
    return watch;
  }

  /** What is left is told at the loop's next turn: the watch goes on saying so. */
  #dispatch(): void {
    const count = this.#rawio.epollWait(this.#epoll, this.#ready);
    for (let at = 0; at < 2 * count; at += 2) this.#handlers.get(this.#ready[at] ?? 0)?.(this.#ready[at + 1] ?? 0);
  }
}
