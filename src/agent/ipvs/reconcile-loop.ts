/** When the kernel's table is compared: at once because of something that has happened, and now and then. One at a time. */
import type { Clock } from '../kernel/clock.ts';
import { Turns } from '../runtime/mutex.ts';

/**
 * How often, at the least: the kernel does not tell of changes, and what somebody else has changed is mended within a second.
 */
export const RECONCILE_MS = 500;
/** A comparison that took long, as the first of a big table on a busy host does, is no measure for the next. */
const LONGEST_PAUSE_MS = 5_000;

export interface ComparisonsOptions {
  readonly clock: Clock;
  /** @param why - what made this necessary; null when nothing is known to have changed */
  readonly compare: (why: string | null) => Promise<void>;
  readonly onCompared: () => void;
  /** After each that comes by the clock. */
  readonly onTick: () => void;
  readonly onFailure: (error: Error) => void;
}

export class Comparisons {
  readonly #options: ComparisonsOptions;
  readonly #turns = new Turns();
  #causes: string[] = [];
  #cancelTick: () => void = () => {};
  #isStopped = false;

  constructor(options: ComparisonsOptions) {
    this.#options = options;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Work that no comparison may come between. */
  within<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.take(work);
  }

  /** Compares now; only {@link within} a turn. It is left to that turn to tell that it was done. */
  async now(cause: string): Promise<void> {
    this.#causes.push(cause);
    await this.#compare();
  }

  /** Compares soon. */
  because(cause: string): void {
    if (this.#isStopped) return;
    this.#causes.push(cause);
    // Many causes in one turn of the loop make one comparison: the others would find nothing left to do.
    if (this.#causes.length === 1) void this.#next();
  }

  /** Compares, and waits for it. */
  async apply(cause: string): Promise<void> {
    this.#causes.push(cause);
    await this.#next();
  }

  /** From now on also by the clock, until {@link stop}. */
  begin(): void {
    const { clock, onTick } = this.#options;
    const started = clock.now();
    void this.#next().then(() => {
      if (this.#isStopped) return;
      onTick();
      // A big table on a small machine is read less often, so that reading never takes more than a quarter of it.
      const nowMs = clock.now();
      const pauseMs = Math.min(3 * (nowMs - started), LONGEST_PAUSE_MS);
      this.#cancelTick = clock.setTimer(Math.max(started + RECONCILE_MS, nowMs + pauseMs), () => this.begin());
    });
  }

  /** Nothing is compared any more, whatever was asked for. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTick();
  }

  told(): void {
    if (!this.#isStopped) this.#options.onCompared();
  }

  /** Never rejects. */
  async #next(): Promise<void> {
    try {
      await this.#turns.take(async () => {
        await this.#compare();
        this.told();
      });
    } catch (error) {
      this.#options.onFailure(error as Error);
    }
  }

  async #compare(): Promise<void> {
    if (this.#isStopped) return;
    const causes = this.#causes.splice(0);
    await this.#options.compare(causes.length === 0 ? null : causes.slice(0, 3).join('; '));
  }
}
