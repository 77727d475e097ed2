/** Keeps what IPVS needs around its table: at once when something has changed, and now and then. */

import type { StoredConfig } from '../config/config-schema.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { Journal } from '../runtime/journal.ts';
import { Turns } from '../runtime/mutex.ts';
import { Surroundings } from './ipvs-settings.ts';
import type { Marking } from './table/fwmark-rules.ts';

/** What changes rarely, and costs the start of a program to read. */
const SURROUNDINGS_MS = 10_000;
/** Marks of relays follow the role, but not at the moment in which it moves: then there is other work. */
const MARKS_MS = 2_000;

export interface KeptSurroundingsOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly ipvs: Ipvs;
  readonly firewall: Firewall;
  /** What failed is tried again so soon: a module or an interface may be on its way. */
  readonly retryMs: number;
}

export class KeptSurroundings {
  readonly #options: KeptSurroundingsOptions;
  readonly #surroundings: Surroundings;
  readonly #turns = new Turns();
  #errors: readonly string[] = [];
  #unrelayed: string | null = null;
  #dueMs = 0;

  constructor(options: KeptSurroundingsOptions) {
    this.#options = options;
    this.#surroundings = new Surroundings(options.ipvs, options.firewall);
  }

  /** What could not be done, one sentence each. */
  get errors(): readonly string[] {
    return this.#errors;
  }

  /** See {@link Surroundings.sync}. */
  get sync(): Surroundings['sync'] {
    return this.#surroundings.sync;
  }

  /** @param relayed - marks of relays */
  hasMarks({ config }: StoredConfig, relayed: readonly Marking[]): boolean {
    return this.#surroundings.hasMarks(config, relayed);
  }

  /** One at a time: a program of the firewall may take seconds on a busy host. @param isUrgent - at once, else when it is time */
  settle(stored: StoredConfig, relayed: readonly Marking[], isUrgent: boolean): Promise<void> {
    return this.#turns.take(() => this.#settle(stored, relayed, isUrgent));
  }

  async #settle({ config, self }: StoredConfig, relayed: readonly Marking[], isUrgent: boolean): Promise<void> {
    const { clock, journal, retryMs } = this.#options;
    const isOther = this.#unrelayed === null && !this.#surroundings.hasMarks(config, relayed);
    if (isOther) this.#dueMs = Math.min(this.#dueMs, clock.now() + MARKS_MS);
    if (!isUrgent && clock.now() < this.#dueMs) return;
    const errors = await this.#surroundings.settle(config, self, relayed);
    for (const error of errors) if (!this.#errors.includes(error)) journal.note('error', 'ipvs', error);
    this.#errors = errors;
    this.#noteUnrelayed(this.#surroundings.unrelayed);
    this.#dueMs = clock.now() + (errors.length === 0 ? SURROUNDINGS_MS : retryMs);
  }

  #noteUnrelayed(why: string | null): void {
    if (why !== null && why !== this.#unrelayed)
      this.#options.journal.note('warning', 'ipvs', `a hand-over to this director would cut connections: ${why}`);
    this.#unrelayed = why;
  }
}
