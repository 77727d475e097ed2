/** The next deadline of each instance, in a binary heap. Changing one deadline takes logarithmic time. */

interface Entry {
  readonly name: string;
  atMs: number;
  /** The position in the heap. */
  index: number;
}

export class DeadlineQueue {
  readonly #heap: Entry[] = [];
  readonly #entries = new Map<string, Entry>();

  get earliestMs(): number | null {
    const atMs = this.#getTime(0);
    return atMs === Number.POSITIVE_INFINITY ? null : atMs;
  }

  /** @param atMs - null if the instance has no deadline */
  set(name: string, atMs: number | null): void {
    const entry = this.#entries.get(name) ?? this.#append(name);
    entry.atMs = atMs ?? Number.POSITIVE_INFINITY;
    while (entry.index > 0 && entry.atMs < this.#getTime((entry.index - 1) >> 1))
      this.#swap(entry, (entry.index - 1) >> 1);
    for (;;) {
      const left = 2 * entry.index + 1;
      const child = this.#getTime(left + 1) < this.#getTime(left) ? left + 1 : left;
      if (this.#getTime(child) >= entry.atMs) return;
      this.#swap(entry, child);
    }
  }

  /** Returns the instances whose deadline has passed, in no particular order. */
  listDue(nowMs: number): string[] {
    const due = this.#heap.slice(0, this.#getTime(0) <= nowMs ? 1 : 0);
    for (const { index } of due)
      for (const child of this.#heap.slice(2 * index + 1, 2 * index + 3)) if (child.atMs <= nowMs) due.push(child);
    return due.map(({ name }) => name);
  }

  #append(name: string): Entry {
    const entry = { name, atMs: Number.POSITIVE_INFINITY, index: this.#heap.length };
    this.#heap.push(entry);
    this.#entries.set(name, entry);
    return entry;
  }

  #getTime(index: number): number {
    return this.#heap[index]?.atMs ?? Number.POSITIVE_INFINITY;
  }

  #swap(entry: Entry, index: number): void {
    const other = this.#heap[index] ?? entry;
    other.index = entry.index;
    entry.index = index;
    this.#heap[other.index] = other;
    this.#heap[index] = entry;
  }
}
