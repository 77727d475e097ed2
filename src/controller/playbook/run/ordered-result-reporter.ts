/**
 * Reports results in task order, although hosts run at different speeds. Events of a later task are buffered until
 * every host has finished the earlier tasks.
 */
import type { SourcePosition } from '../definition/playbook.ts';
import type { PlayEvent } from './play-events.ts';

export interface TaskHeader {
  readonly name: string;
  readonly handler: boolean;
  readonly place: SourcePosition;
}

export class OrderedReporter {
  readonly #headers: readonly TaskHeader[];
  readonly #emit: (event: PlayEvent) => void;
  readonly #buffered: PlayEvent[][];
  /** The index of the task that each host is running. */
  readonly #positions: Map<string, number>;
  #current = -1;

  constructor(headers: readonly TaskHeader[], hosts: readonly string[], emit: (event: PlayEvent) => void) {
    this.#headers = headers;
    this.#emit = emit;
    this.#buffered = headers.map(() => []);
    this.#positions = new Map(hosts.map((host) => [host, 0]));
    this.#flush();
  }

  getTaskName(task: number): string {
    return this.#headers[task]?.name ?? '';
  }

  report(task: number, event: PlayEvent): void {
    if (task <= this.#current) this.#emit(event);
    else this.#buffered[task]?.push(event);
  }

  /** Records that the host has finished all tasks before this index. */
  advanceHost(host: string, task: number): void {
    this.#positions.set(host, task);
    this.#flush();
  }

  /** Records that the host will run no more tasks. */
  finishHost(host: string): void {
    this.advanceHost(host, this.#headers.length);
  }

  #flush(): void {
    const slowest = Math.min(...this.#positions.values(), this.#headers.length - 1);
    while (this.#current < slowest) {
      this.#current += 1;
      const header = this.#headers[this.#current];
      if (header === undefined) return;
      const { name, handler, place } = header;
      this.#emit({ type: 'task', name, handler, place: `${place.file}:${place.line}` });
      for (const event of this.#buffered[this.#current] ?? []) this.#emit(event);
    }
  }
}
