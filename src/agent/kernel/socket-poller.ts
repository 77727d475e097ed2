/**
 * Watches many short-lived file descriptors with a private epoll instance. Node's event loop watches only the
 * descriptor of that instance. Watching a descriptor this way costs one system call, and the watch ends when the
 * descriptor is closed. Watching it with libuv would cost six system calls (four epoll_ctl, an ioctl and a deferred
 * close).
 */
import { KernelError } from './kernel-error.ts';
import { type PollHandle, type Rawio, READABLE } from './rawio.ts';

/** The event flags of epoll_ctl(2). */
export const EPOLLIN = 0x1;
export const EPOLLOUT = 0x4;
export const EPOLLERR = 0x8;
export const EPOLLHUP = 0x10;
export const EPOLLRDHUP = 0x2000;
/** Report one event and then disable the watch. */
export const EPOLLONESHOT = 0x4000_0000;
/** Edge-triggered: report each change once, with no need to re-arm. */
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

  /**
   * Starts watching a file descriptor, and calls `handler` when one of the events occurs.
   * @returns a token for {@link unwatch}, or −errno
   */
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

  /**
   * Stops calling the handler of a watched descriptor. The caller must also close the descriptor, because only closing
   * removes it from the epoll set.
   */
  unwatch(token: number): void {
    if (this.#handlers.delete(token) && this.#handlers.size === 0 && this.#watch !== undefined)
      this.#rawio.pollRef(this.#watch, 0);
  }

  /**
   * Creates the epoll instance on first use, and returns the handle with which Node's event loop watches that instance.
   * @throws KernelError
   */
  #open(): PollHandle {
    if (this.#watch !== undefined) return this.#watch;
    this.#epoll = this.#rawio.epoll();
    const watch = this.#epoll < 0 ? this.#epoll : this.#rawio.poll(this.#epoll, READABLE, () => this.#dispatch());
    if (typeof watch === 'number') throw new KernelError({ operation: 'watch sockets', target: '', errno: -watch });
    this.#rawio.pollRef(watch, 0);
    this.#watch = watch;
    return watch;
  }

  /**
   * Calls the handlers of one batch of ready descriptors. Events that do not fit in the batch are handled on the next
   * event loop iteration, because the epoll descriptor stays readable.
   */
  #dispatch(): void {
    const count = this.#rawio.epollWait(this.#epoll, this.#ready);
    for (let at = 0; at < 2 * count; at += 2) this.#handlers.get(this.#ready[at] ?? 0)?.(this.#ready[at + 1] ?? 0);
  }
}
