/** When the kernel's table is compared: at once because of something that has happened, and now and then. One at a time. */
import type { Clock } from '../kernel/clock.ts';
import { Mutex } from '../runtime/mutex.ts';

/**
 * How often, at the least: the kernel does not tell of changes, and what somebody else has changed is mended within a second.
 */
export const RECONCILE_INTERVAL_MS = 500;
/** A comparison that took long, as the first of a big table on a busy host does, is no measure for the next. */
const MAX_PAUSE_MS = 5_000;

export interface ReconcileLoopOptions {
  readonly clock: Clock;
  /** @param why - what made this necessary; null when nothing is known to have changed */
  readonly reconcile: (reason: string | null) => Promise<void>;
  readonly onReconciled: () => void;
  /** After each that comes by the clock. */
  readonly onTick: () => void;
  readonly onFailure: (error: Error) => void;
}

export class ReconcileLoop {
  readonly #options: ReconcileLoopOptions;
  readonly #mutex = new Mutex();
  #causes: string[] = [];
  #cancelTick: () => void = () => {};
  #isStopped = false;

  constructor(options: ReconcileLoopOptions) {
    this.#options = options;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Work that no comparison may come between. */
  runExclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(work);
  }

  /** Compares now; only {@link within} a turn. It is left to that turn to tell that it was done. */
  async reconcileLocked(cause: string): Promise<void> {
    this.#causes.push(cause);
    await this.#reconcile();
  }

  /** Compares soon. */
  schedule(cause: string): void {
    if (this.#isStopped) return;
    this.#causes.push(cause);
    // Many causes in one turn of the loop make one comparison: the others would find nothing left to do.
    if (this.#causes.length === 1) void this.#runOnce();
  }

  /** Compares, and waits for it. */
  async reconcile(cause: string): Promise<void> {
    this.#causes.push(cause);
    await this.#runOnce();
  }

  /** From now on also by the clock, until {@link stop}. */
  start(): void {
    const { clock, onTick } = this.#options;
    const started = clock.now();
    void this.#runOnce().then(() => {
      if (this.#isStopped) return;
      onTick();
      // A big table on a small machine is read less often, so that reading never takes more than a quarter of it.
      const nowMs = clock.now();
      const pauseMs = Math.min(3 * (nowMs - started), MAX_PAUSE_MS);
      this.#cancelTick = clock.setTimer(Math.max(started + RECONCILE_INTERVAL_MS, nowMs + pauseMs), () => this.start());
    });
  }

  /** Nothing is compared any more, whatever was asked for. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTick();
  }

  notifyReconciled(): void {
    if (!this.#isStopped) this.#options.onReconciled();
  }

  /** Never rejects. */
  async #runOnce(): Promise<void> {
    try {
      await this.#mutex.runExclusive(async () => {
        await this.#reconcile();
        this.notifyReconciled();
      });
    } catch (error) {
      this.#options.onFailure(error as Error);
    }
  }

  async #reconcile(): Promise<void> {
    if (this.#isStopped) return;
    const causes = this.#causes.splice(0);
    await this.#options.reconcile(causes.length === 0 ? null : causes.slice(0, 3).join('; '));
  }
}
