/**
 * A priority queue of probes, ordered by due time, so that ten thousand checks can share one timer. The queue is a
 * binary heap of (time, key) pairs. When a key is scheduled again, its old pair stays in the heap and is skipped later.
 */
export class ProbeSchedule {
  readonly #heap: Entry[] = [];
  readonly #valid = new Map<string, number>();

  /** Schedules `key` at `atMs`, replacing its previous time. */
  set(key: string, atMs: number): void {
    this.#valid.set(key, atMs);
    this.#heap.push({ atMs, key });
    this.#siftUp(this.#heap.length - 1);
    if (this.#heap.length > 64 && this.#heap.length > 4 * this.#valid.size) this.#rebuild();
  }

  delete(key: string): void {
    this.#valid.delete(key);
  }

  /** The earliest due time, or undefined if the schedule is empty. */
  get nextMs(): number | undefined {
    return this.#peek()?.atMs;
  }

  /** Removes and returns the earliest key that is due at `nowMs`, or undefined if none is due. */
  take(nowMs: number): string | undefined {
    const top = this.#peek();
    if (top === undefined || top.atMs > nowMs) return undefined;
    this.#pop();
    this.#valid.delete(top.key);
    return top.key;
  }

  #peek(): Entry | undefined {
    for (;;) {
      const top = this.#heap[0];
      if (top === undefined || this.#valid.get(top.key) === top.atMs) return top;
      this.#pop();
    }
  }

  #pop(): void {
    const last = this.#heap.pop();
    if (last === undefined || this.#heap.length === 0) return;
    this.#heap[0] = last;
    this.#siftDown(0);
  }

  #rebuild(): void {
    this.#heap.length = 0;
    for (const [key, atMs] of this.#valid) this.#heap.push({ atMs, key });
    this.#heap.sort((a, b) => a.atMs - b.atMs);
  }

  #siftUp(from: number): void {
    for (let at = from; at > 0;) {
      const parent = (at - 1) >> 1;
      if (!this.#swapIfEarlier(at, parent)) return;
      at = parent;
    }
  }

  #siftDown(from: number): void {
    for (let at = from; ;) {
      const left = 2 * at + 1;
      const child = this.#isEarlier(left + 1, left) ? left + 1 : left;
      if (!this.#swapIfEarlier(child, at)) return;
      at = child;
    }
  }

  #isEarlier(a: number, b: number): boolean {
    return (this.#heap[a]?.atMs ?? Number.POSITIVE_INFINITY) < (this.#heap[b]?.atMs ?? Number.POSITIVE_INFINITY);
  }

  #swapIfEarlier(child: number, parent: number): boolean {
    const [low, high] = [this.#heap[child], this.#heap[parent]];
    if (low === undefined || high === undefined || low.atMs >= high.atMs) return false;
    this.#heap[child] = high;
    this.#heap[parent] = low;
    return true;
  }
}

interface Entry {
  readonly atMs: number;
  readonly key: string;
}
