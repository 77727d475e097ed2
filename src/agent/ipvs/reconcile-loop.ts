/** Schedules reconciliations of the IPVS table, both on demand and periodically. Only one runs at a time. */
import { createSemaphore } from '../../model/semaphore.ts';
import type { Clock } from '../kernel/clock.ts';

/**
 * How often the IPVS table is reconciled. Polling is needed because the kernel does not report changes to the table.
 * With this interval, a change by another program is repaired within one second.
 */
export const RECONCILE_INTERVAL_MS = 500;
/** A larger table is reconciled less often, so that polling it takes about the same share of a core at any size. */
const INTERVAL_MS_PER_DESTINATION = 0.125;
/**
 * The longest pause after a slow reconciliation. The pause is limited because, on a busy host with a large table, the
 * first reconciliation can be much slower than the later ones.
 */
const MAX_PAUSE_MS = 5_000;

export interface ReconcileLoopOptions {
  readonly clock: Clock;
  /**
   * Reconciles the IPVS table once.
   * @param reason - what triggered the reconciliation; null for a periodic run
   */
  readonly reconcile: (reason: string | null) => Promise<void>;
  readonly countDestinations?: () => number;
  readonly onReconciled: () => void;
  /** Called after each periodic reconciliation. */
  readonly onTick: () => void;
  readonly onFailure: (error: Error) => void;
}

export class ReconcileLoop {
  readonly #options: ReconcileLoopOptions;
  readonly #mutex = createSemaphore(1);
  #causes: string[] = [];
  /** The cause of {@link schedulePaced} that no reconciliation has handled yet. */
  #pacedCause: string | null = null;
  /** The end of the pause that keeps paced reconciliations within a quarter of the time. null during a reconciliation. */
  #restedMs: number | null = 0;
  #cancelPaced: () => void = () => {};
  #cancelTick: () => void = () => {};
  #isStopped = false;

  constructor(options: ReconcileLoopOptions) {
    this.#options = options;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Runs `work` under the loop's lock, so that no other reconciliation runs at the same time. */
  runExclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run(work);
  }

  /**
   * Reconciles immediately. The caller must be inside {@link runExclusive} and must call {@link notifyReconciled}
   * afterwards.
   */
  async reconcileLocked(cause: string): Promise<void> {
    this.#causes.push(cause);
    await this.#reconcile();
  }

  /** Schedules a reconciliation without waiting for it. */
  schedule(cause: string): void {
    if (this.#isStopped) return;
    this.#causes.push(cause);
    // One reconciliation handles all pending causes, so only the first cause schedules it.
    if (this.#causes.length === 1) void this.#runOnce();
  }

  /** Like {@link schedule}, for a frequent cause. Waits longer if the last reconciliation was slow. */
  schedulePaced(cause: string): void {
    if (this.#isStopped || this.#pacedCause !== null) return;
    this.#pacedCause = cause;
    this.#setPacedTimer();
  }

  #setPacedTimer(): void {
    if (this.#isStopped || this.#pacedCause === null || this.#restedMs === null) return;
    this.#cancelPaced = this.#options.clock.setTimer(this.#restedMs, () => void this.#runOnce());
  }

  /** Reconciles and waits for the result. */
  async reconcile(cause: string): Promise<void> {
    this.#causes.push(cause);
    await this.#runOnce();
  }

  /** Starts periodic reconciliation, which runs until {@link stop}. */
  start(): void {
    const { clock, onTick, countDestinations } = this.#options;
    const started = clock.now();
    void this.#runOnce().then(() => {
      if (this.#isStopped) return;
      onTick();
      // Pause longer when reconciliation is slow (large table, small machine), so that reconciliation uses at most a
      // quarter of the time.
      const nowMs = clock.now();
      const pauseMs = Math.min(
        Math.max(3 * (nowMs - started), INTERVAL_MS_PER_DESTINATION * (countDestinations?.() ?? 0)),
        MAX_PAUSE_MS,
      );
      this.#cancelTick = clock.setTimer(Math.max(started + RECONCILE_INTERVAL_MS, nowMs + pauseMs), () => this.start());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTick();
    this.#cancelPaced();
  }

  notifyReconciled(): void {
    if (!this.#isStopped) this.#options.onReconciled();
  }

  /** Runs one reconciliation under the loop's lock. The promise never rejects. */
  async #runOnce(): Promise<void> {
    try {
      await this.#mutex.run(async () => {
        await this.#reconcile();
        this.notifyReconciled();
      });
    } catch (error) {
      this.#options.onFailure(error as Error);
    }
  }

  async #reconcile(): Promise<void> {
    if (this.#isStopped) return;
    const { clock, reconcile } = this.#options;
    const [causes, paced, startedMs] = [this.#causes.splice(0), this.#pacedCause, clock.now()];
    this.#pacedCause = null;
    this.#cancelPaced();
    this.#restedMs = null;
    try {
      await reconcile(causes.length === 0 ? paced : causes.slice(0, 3).join('; '));
    } finally {
      this.#restedMs = clock.now() + Math.min(3 * (clock.now() - startedMs), MAX_PAUSE_MS);
      this.#setPacedTimer();
    }
  }
}
