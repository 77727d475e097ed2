/**
 * Tells results in the order of the tasks although hosts run ahead of each other: what belongs to a later task is held back until
 * every host is past the earlier one.
 */
import type { Place } from '../definition/playbook.ts';
import type { PlayEvent } from './play-events.ts';

export interface Headline {
  readonly name: string;
  readonly handler: boolean;
  readonly place: Place;
}

export class Board {
  readonly #headlines: readonly Headline[];
  readonly #emit: (event: PlayEvent) => void;
  readonly #held: PlayEvent[][];
  /** Host → the task that it is at. */
  readonly #positions: Map<string, number>;
  #now = -1;

  constructor(headlines: readonly Headline[], hosts: readonly string[], emit: (event: PlayEvent) => void) {
    this.#headlines = headlines;
    this.#emit = emit;
    this.#held = headlines.map(() => []);
    this.#positions = new Map(hosts.map((host) => [host, 0]));
    this.#advance();
  }

  nameOf(task: number): string {
    return this.#headlines[task]?.name ?? '';
  }

  tell(task: number, event: PlayEvent): void {
    if (task <= this.#now) this.#emit(event);
    else this.#held[task]?.push(event);
  }

  /** The host is done with the tasks before this one. */
  pass(host: string, task: number): void {
    this.#positions.set(host, task);
    this.#advance();
  }

  /** The host goes no further. */
  leave(host: string): void {
    this.pass(host, this.#headlines.length);
  }

  #advance(): void {
    const slowest = Math.min(...this.#positions.values(), this.#headlines.length - 1);
    while (this.#now < slowest) {
      this.#now += 1;
      const headline = this.#headlines[this.#now];
      if (headline === undefined) return;
      const { name, handler, place } = headline;
      this.#emit({ type: 'task', name, handler, place: `${place.file}:${place.line}` });
      for (const event of this.#held[this.#now] ?? []) this.#emit(event);
    }
  }
}
