/** The time of a simulation, and the processes that live in it. */
import { setImmediate as settle } from 'node:timers/promises';

/** A program that sets more timers than this for one moment is in an endless loop. */
const MAX_TIMERS_AT_ONCE = 5_000;

export class VirtualTime {
  nowMs = 0;
  /** The next timer is last. Timers with the same time run in the order in which they were set. */
  readonly #timers = [];
  #realWork;

  now() {
    return this.nowMs;
  }

  /** @returns a function that cancels the timer */
  after(delayMs, work) {
    const timer = { atMs: this.nowMs + Math.max(0, delayMs), work };
    let index = this.#timers.length;
    while (index > 0 && this.#timers[index - 1].atMs <= timer.atMs) index--;
    this.#timers.splice(index, 0, timer);
    return () => {
      timer.work = undefined;
    };
  }

  sleep(delayMs) {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** The time stands still until this work has ended, because its real duration differs between runs. */
  waitFor(work) {
    this.#realWork = Promise.all([this.#realWork, work]);
    return work;
  }

  /** The promises that a timer starts settle before the next timer runs, as in Node. */
  async run(forMs) {
    const endMs = this.nowMs + forMs;
    let count = 0;
    await this.#settle();
    while (this.#timers.at(-1)?.atMs <= endMs) {
      const { atMs, work } = this.#timers.pop();
      if (work === undefined) continue;
      count = atMs - this.nowMs < 0.1 ? count + 1 : 0;
      if (count > MAX_TIMERS_AT_ONCE) throw new Error(`the time stands still at ${atMs} ms`);
      this.nowMs = atMs;
      work();
      await this.#settle();
    }
    this.nowMs = endMs;
  }

  async #settle() {
    await settle();
    while (this.#realWork !== undefined) {
      const work = this.#realWork;
      this.#realWork = undefined;
      await work.then(settle);
    }
  }
}

/** All timers and input of a program pass through its process, which can be paused or killed. */
export class Process {
  state: 'running' | 'paused' | 'dead' = 'running';
  readonly clock;
  readonly #time: VirtualTime;
  readonly #backlog = [];
  readonly #cleanUps = [];

  constructor(time: VirtualTime, { now, wall }) {
    this.#time = time;
    // The microsecond keeps a rounding error from firing a timer early.
    this.clock = { now, wall, setTimer: (atMs, work) => this.after(atMs - now() + 0.001, work) };
  }

  readonly afterInput = (work) => this.after(0, work);

  after(delayMs, work) {
    let isCancelled = false;
    const cancel = this.#time.after(delayMs, () => this.deliver(() => isCancelled || work()));
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  deliver(work) {
    if (this.state === 'running') work();
    else if (this.state === 'paused') this.#backlog.push(work);
  }

  /** Registers what the kernel does when the process ends, such as closing a socket. */
  onExit(cleanUp) {
    this.#cleanUps.push(cleanUp);
  }

  pause() {
    if (this.state === 'running') this.state = 'paused';
  }

  resume() {
    if (this.state !== 'paused') return;
    this.state = 'running';
    for (const work of this.#backlog.splice(0)) this.after(0, work);
  }

  kill() {
    this.state = 'dead';
    for (const cleanUp of this.#cleanUps.splice(0)) cleanUp();
  }
}
