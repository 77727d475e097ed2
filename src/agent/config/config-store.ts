/** The configuration on disk: the one in force, which the VRRP process reads too, and the last that was seen to work. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Journal } from '../runtime/journal.ts';
import { readJson, writeJson } from '../runtime/json-file.ts';
import { validate } from '../runtime/validator.ts';
import type { StoredConfig } from './config-schema.ts';
import { storedConfigSchema } from './config-schema.ts';

export class ConfigStore {
  readonly path: string;
  readonly #lastGoodPath: string;
  readonly #journal: Journal;

  /** @param path - of config.json; last-good.json stands beside it */
  constructor(path: string, journal: Journal) {
    this.path = path;
    this.#lastGoodPath = join(path, '..', 'last-good.json');
    this.#journal = journal;
  }

  /** What to start with: the configuration in force, else the last good one, else none. */
  load(): { readonly stored: StoredConfig | null; readonly error: string | null } {
    const [current, error] = this.#read(this.path);
    if (current !== null || error === null) return { stored: current, error };
    const [lastGood, lastGoodError] = this.#read(this.#lastGoodPath);
    if (lastGoodError !== null) this.#journal.log('error', 'config', lastGoodError);
    if (lastGood !== null) this.#restore(lastGood);
    return { stored: lastGood, error };
  }

  /** Puts `stored` in force. @throws when it cannot be written */
  save(stored: StoredConfig | null): void {
    if (stored === null) rmSync(this.path, { force: true });
    else writeJson(this.path, stored);
  }

  /** Remembers `stored` as one that works. */
  saveLastGood(stored: StoredConfig): void {
    try {
      writeJson(this.#lastGoodPath, stored);
    } catch (error) {
      this.#journal.log('error', 'config', `${this.#lastGoodPath} cannot be written: ${(error as Error).message}`);
    }
  }

  /** The VRRP process reads the same file. */
  #restore(lastGood: StoredConfig): void {
    try {
      this.save(lastGood);
    } catch (error) {
      this.#journal.log('error', 'config', `${this.path} cannot be written: ${(error as Error).message}`);
    }
  }

  #read(path: string): [StoredConfig | null, string | null] {
    try {
      const value = readJson(path);
      return [value === undefined ? null : validate(storedConfigSchema, value, 'config'), null];
    } catch (error) {
      return [null, `${path} cannot be used: ${(error as Error).message}`];
    }
  }
}
