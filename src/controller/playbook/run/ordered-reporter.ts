/**
 * Tells results in the order of the tasks although hosts run ahead of each other: what belongs to a later task is held back until
 * every host is past the earlier one.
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
  /** Host → the task that it is at. */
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

  /** The host is done with the tasks before this one. */
  advanceHost(host: string, task: number): void {
    this.#positions.set(host, task);
    this.#flush();
  }

  /** The host goes no further. */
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
