/**
 * Stores the last notified state of each subject (instance, sync group, service quorum or realserver). It uses a small
 * JSON file, so that the states survive restarts.
 */

import * as z from 'zod/mini';
import { dictionary } from '../../model/config/field-schemas.ts';
import { type Renames, renameKeys } from '../../model/config/renamed-instances.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import type { NotifiedState } from './instances-and-sync-groups.ts';

export interface LastNotified {
  readonly state: NotifiedState;
  /** The names of the notify commands for this state that have not finished yet. */
  readonly left: readonly string[];
  /** Why the last run of a command for this state has failed, by the name of the command. */
  readonly failures?: Readonly<Record<string, string>> | undefined;
  /** A command for an earlier state that has ended after those for this state had started. */
  readonly endedLate?: string | undefined;
}

const entrySchema = z.object({
  state: z.literal(['MASTER', 'BACKUP', 'FAULT', 'STOP', 'UP', 'DOWN']),
  left: z.array(z.string()),
  failures: z.optional(dictionary(z.string())),
  endedLate: z.optional(z.string()),
});

export class LastNotifiedStore {
  readonly #file: StateFile<Readonly<Record<string, LastNotified>>>;
  readonly #entries: Map<string, LastNotified>;
  readonly #scheduleWrite: (write: () => void) => void;
  #isDirty = false;

  /**
   * @param scheduleWrite - decides when the file is written. By default, the file is written immediately. Pass a
   * function that delays the write to save many changes at once.
   */
  constructor(runtime: Runtime, path: string, scheduleWrite: (write: () => void) => void = (write) => write()) {
    this.#file = new StateFile<Readonly<Record<string, LastNotified>>>(runtime, {
      path,
      name: 'states',
      schema: dictionary(entrySchema),
      entryDepth: 1,
      entryFields: Object.keys(entrySchema.shape),
      consequence: 'notifications may be repeated',
    });
    this.#scheduleWrite = scheduleWrite;
    this.#entries = new Map(Object.entries(this.#file.read() ?? {}));
  }

  get(key: string): LastNotified | undefined {
    return this.#entries.get(key);
  }

  /**
   * Stores the last notified state under a key.
   * @param entry - the new entry, or undefined to delete the entry
   */
  set(key: string, entry: LastNotified | undefined): void {
    const before = this.#entries.get(key);
    if (JSON.stringify(before) === JSON.stringify(entry)) return;
    if (entry === undefined) this.#entries.delete(key);
    else this.#entries.set(key, entry);
    this.#markDirty();
  }

  keys(): string[] {
    return [...this.#entries.keys()];
  }

  update(key: string, change: (entry: LastNotified) => Partial<LastNotified>): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined) this.set(key, { ...entry, ...change(entry) });
  }

  /** @param problem - undefined forgets the failure of the command */
  setFailure(key: string, command: string, problem: string | undefined): void {
    this.update(key, ({ failures: { [command]: _, ...others } = {} }) => {
      const failures = problem === undefined ? others : { ...others, [command]: problem };
      return { failures: Object.keys(failures).length > 0 ? failures : undefined };
    });
  }

  markAllStopped(): void {
    for (const key of this.#entries.keys()) this.set(key, { state: 'STOP', left: [] });
  }

  rename(renames: Renames): void {
    renameKeys(this.#entries, renames);
    if (renames.size > 0) this.#markDirty();
  }

  /** Deletes the entries for which `isKept` returns false. */
  retain(isKept: (key: string) => boolean): void {
    const removed = [...this.#entries.keys()].filter((key) => !isKept(key));
    for (const key of removed) this.#entries.delete(key);
    if (removed.length > 0) this.#markDirty();
  }

  /** Writes any pending changes now. */
  flush(): void {
    if (!this.#isDirty) return;
    this.#isDirty = false;
    this.#file.write(Object.fromEntries(this.#entries));
  }

  #markDirty(): void {
    if (this.#isDirty) return;
    this.#isDirty = true;
    this.#scheduleWrite(() => this.flush());
  }
}
