/** The configuration in force: put there one at a time, and the former one again when disk, kernel or VRRP process refuses it. */

import { HttpError } from '../runtime/http-error.ts';
import type { Journal } from '../runtime/journal.ts';
import type { StoredConfig } from './config-schema.ts';
import { ConfigStore } from './config-store.ts';
import { upgradeConfig } from './upgrade-config.ts';

export interface ActiveConfigOptions {
  /** config.json; last-good.json stands beside it. */
  readonly configPath: string;
  readonly journal: Journal;
  /** Makes it so, null: none. @returns what was said against it */
  readonly apply: (stored: StoredConfig | null) => Promise<readonly string[]>;
  /** It works, and stays. */
  readonly onConfirmed: (stored: StoredConfig) => void;
}

export class ActiveConfig {
  readonly #options: ActiveConfigOptions;
  readonly #store: ConfigStore;
  #stored: StoredConfig | null = null;
  #error: string | null = null;
  #installing: Promise<void> = Promise.resolve();

  constructor(options: ActiveConfigOptions) {
    this.#options = options;
    this.#store = new ConfigStore(options.configPath, options.journal);
  }

  get stored(): StoredConfig | null {
    return this.#stored;
  }

  /** Why it is not the one that was wanted last, or null. */
  get error(): string | null {
    return this.#error;
  }

  /** What the disk has, at the start: it is in force from then on. */
  load(): StoredConfig | null {
    const { stored: loaded, error } = this.#store.load();
    const stored = loaded && upgradeConfig(loaded);
    if (error !== null) this.#options.journal.log('error', 'config', error);
    this.#stored = stored;
    this.#error = error;
    return stored;
  }

  /** @throws Refusal */
  install(next: StoredConfig): Promise<void> {
    const result = this.#installing.then(() => this.#install(upgradeConfig(next)));
    this.#installing = result.catch(() => {});
    return result;
  }

  async #install(next: StoredConfig): Promise<void> {
    const { journal, onConfirmed } = this.#options;
    const previous = this.#stored;
    if (previous !== null && next.generation < previous.generation) {
      throw new HttpError(409, `generation ${next.generation} is older than ${previous.generation}, which is in force`);
    }
    const problems = await this.#tryConfig(next);
    if (problems.length === 0) {
      this.#store.saveLastGood(next);
      this.#error = null;
      onConfirmed(next);
      journal.log('notice', 'config', `configuration ${next.generation} is in force`, { hash: next.hash });
      return;
    }
    this.#error = `configuration ${next.generation} was rolled back: ${problems.join('; ')}`;
    journal.log('error', 'config', this.#error, { hash: next.hash });
    await this.#tryConfig(previous);
    throw new HttpError(422, this.#error);
  }

  async #tryConfig(next: StoredConfig | null): Promise<readonly string[]> {
    try {
      this.#store.save(next);
    } catch (error) {
      return [`it cannot be written: ${(error as Error).message}`];
    }
    this.#stored = next;
    return this.#options.apply(next);
  }
}
