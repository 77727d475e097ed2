/**
 * Stores the last notified state of each subject (instance, sync group, service quorum or realserver). It uses a small
 * JSON file, so that the states survive restarts.
 */
import * as z from 'zod/mini';
import { dictionary } from '../../model/config/field-schemas.ts';
import type { Journal } from '../runtime/journal.ts';
import { readJson, writeJson } from '../runtime/json-file.ts';
import { validate } from '../runtime/json-validator.ts';
import type { NotifiedState } from './instances-and-sync-groups.ts';

export interface LastNotified {
  readonly state: NotifiedState;
  /** The names of the notify commands for this state that have not finished yet. */
  readonly left: readonly string[];
}

const lastNotifiedSchema = dictionary(
  z.object({ state: z.literal(['MASTER', 'BACKUP', 'FAULT', 'STOP', 'UP', 'DOWN']), left: z.array(z.string()) }),
);

export class LastNotifiedStore {
  readonly #path: string;
  readonly #journal: Journal;
  readonly #entries: Map<string, LastNotified>;
  readonly #scheduleWrite: (write: () => void) => void;
  #isDirty = false;

  /**
   * @param scheduleWrite - decides when the file is written. By default, the file is written immediately. Pass a
   * function that delays the write to save many changes at once.
   */
  constructor(path: string, journal: Journal, scheduleWrite: (write: () => void) => void = (write) => write()) {
    this.#path = path;
    this.#journal = journal;
    this.#scheduleWrite = scheduleWrite;
    this.#entries = new Map(Object.entries(this.#read()));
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
    this.#write();
  }

  #markDirty(): void {
    if (this.#isDirty) return;
    this.#isDirty = true;
    this.#scheduleWrite(() => this.flush());
  }

  #read(): Readonly<Record<string, LastNotified>> {
    try {
      return validate(lastNotifiedSchema, readJson(this.#path) ?? {}, 'states');
    } catch (error) {
      const reason = (error as Error).message;
      this.#journal.log(
        'error',
        'agent.state_read_failed',
        `cannot read ${this.#path}, so notifications may be repeated: ${reason}`,
      );
      return {};
    }
  }

  /** Writes all entries to the file. A write error is only logged, so that a full disk does not block notifications. */
  #write(): void {
    try {
      writeJson(this.#path, Object.fromEntries(this.#entries));
    } catch (error) {
      this.#journal.log('error', 'agent.state_write_failed', `cannot write ${this.#path}: ${(error as Error).message}`);
    }
  }
}
