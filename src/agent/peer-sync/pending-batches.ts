/** Collects the entries of several datagrams before they are merged, so that a long list is written to disk once. */
import type { Clock } from '../kernel/clock.ts';

const MERGE_DELAY_MS = 20;

export class PendingBatches<Entry> {
  readonly #clock: Clock;
  readonly #waiting = new Map<string, Entry[]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls the `merge` of the first batch with the entries of all batches that arrive for `key` within the delay. */
  add(key: string, entries: readonly Entry[], merge: (all: readonly Entry[]) => void): void {
    if (entries.length === 0) return;
    const waiting = this.#waiting.get(key);
    this.#waiting.set(key, [...(waiting ?? []), ...entries]);
    if (waiting !== undefined) return;
    this.#clock.setTimer(this.#clock.now() + MERGE_DELAY_MS, () => {
      const all = this.#waiting.get(key);
      this.#waiting.delete(key);
      if (all !== undefined) merge(all);
    });
  }

  clear(): void {
    this.#waiting.clear();
  }
}
