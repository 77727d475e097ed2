/**
 * Stores the active configuration (config.json, also read by the VRRP process) and the last one known to work
 * (last-good.json).
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Journal } from '../runtime/journal.ts';
import { readJson, writeJson } from '../runtime/json-file.ts';
import { validate } from '../runtime/json-validator.ts';
import type { StoredConfig } from './config-schema.ts';
import { storedConfigSchema } from './config-schema.ts';

export class ConfigStore {
  readonly path: string;
  readonly #lastGoodPath: string;
  readonly #journal: Journal;

  /** @param path - path of config.json; last-good.json is in the same folder */
  constructor(path: string, journal: Journal) {
    this.path = path;
    this.#lastGoodPath = join(path, '..', 'last-good.json');
    this.#journal = journal;
  }

  /**
   * Loads config.json. Falls back to last-good.json if config.json exists but is unreadable or invalid. `stored` is
   * null if there is no usable configuration.
   */
  load(): { readonly stored: StoredConfig | null; readonly error: string | null } {
    const [current, error] = this.#read(this.path);
    if (current !== null || error === null) return { stored: current, error };
    const [lastGood, lastGoodError] = this.#read(this.#lastGoodPath);
    if (lastGoodError !== null) this.#journal.log('error', 'config.load_failed', lastGoodError);
    if (lastGood !== null) this.#restore(lastGood);
    return { stored: lastGood, error };
  }

  /**
   * Writes config.json, or removes it if `stored` is null.
   * @throws if the write fails
   */
  save(stored: StoredConfig | null): void {
    if (stored === null) rmSync(this.path, { force: true });
    else writeJson(this.path, stored);
  }

  /** Saves a configuration that was applied successfully as last-good.json. */
  saveLastGood(stored: StoredConfig): void {
    try {
      writeJson(this.#lastGoodPath, stored);
    } catch (error) {
      this.#journal.log(
        'error',
        'config.write_failed',
        `cannot write ${this.#lastGoodPath}: ${(error as Error).message}`,
      );
    }
  }

  /**
   * Overwrites config.json with the last configuration known to work, because the VRRP process also reads config.json.
   */
  #restore(lastGood: StoredConfig): void {
    try {
      this.save(lastGood);
    } catch (error) {
      this.#journal.log('error', 'config.write_failed', `cannot write ${this.path}: ${(error as Error).message}`);
    }
  }

  #read(path: string): [StoredConfig | null, string | null] {
    try {
      const value = readJson(path);
      return [value === undefined ? null : validate(storedConfigSchema, value, 'config'), null];
    } catch (error) {
      return [null, `cannot load ${path}: ${(error as Error).message}`];
    }
  }
}
