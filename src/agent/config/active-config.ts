/**
 * Manages the active configuration. New configurations are installed one at a time. A new configuration is rolled back
 * if it cannot be saved, or if the kernel or the VRRP process rejects it.
 */

import { selectDirectorConfig } from '../../model/config/per-director.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { StoredConfig } from './config-schema.ts';
import { ConfigStore } from './config-store.ts';
import { upgradeConfig } from './upgrade-config.ts';

export interface ActiveConfigOptions extends Runtime {
  /** Path of config.json; last-good.json is in the same folder. */
  readonly configPath: string;
  /**
   * Applies a configuration, or no configuration if null.
   * @returns the errors; empty on success
   */
  readonly apply: (stored: StoredConfig | null) => Promise<readonly string[]>;
  /** Called after a configuration was applied successfully. */
  readonly onConfirmed: (stored: StoredConfig) => void;
}

export class ActiveConfig {
  readonly #options: ActiveConfigOptions;
  readonly #store: ConfigStore;
  #saved: StoredConfig | null = null;
  #stored: StoredConfig | null = null;
  #error: string | null = null;
  #installing: Promise<void> = Promise.resolve();

  constructor(options: ActiveConfigOptions) {
    this.#options = options;
    this.#store = new ConfigStore(options, options.configPath);
  }

  /** The active configuration, with this director's own values. */
  get stored(): StoredConfig | null {
    return this.#stored;
  }

  /** The active configuration as it is on disk, with the values of all directors. */
  get saved(): StoredConfig | null {
    return this.#saved;
  }

  /** Why the most recent configuration is not active, or null if there is no such problem. */
  get error(): string | null {
    return this.#error;
  }

  /** Loads the configuration from disk at start-up and makes it the active one. */
  load(): StoredConfig | null {
    const { stored: loaded, error } = this.#store.load();
    this.#error = error;
    return this.#activate(loaded && upgradeConfig(loaded));
  }

  /**
   * Saves and applies a new configuration, after any earlier installation has finished.
   * @param allowsOlder - accepts a generation below the active one. A restored configuration keeps its generation,
   * because a higher one would make the other directors count their own as outdated.
   * @throws HttpError
   */
  install(next: StoredConfig, { allowsOlder = false } = {}): Promise<void> {
    const result = this.#installing.then(() => this.#install(upgradeConfig(next), allowsOlder));
    this.#installing = result.catch(() => {});
    return result;
  }

  async #install(next: StoredConfig, allowsOlder: boolean): Promise<void> {
    const { journal, onConfirmed } = this.#options;
    const previous = this.#saved;
    if (!allowsOlder && previous !== null && next.generation < previous.generation) {
      throw new HttpError(
        'stale_generation',
        `configuration generation ${next.generation} is older than the active generation ${previous.generation}`,
      );
    }
    const problems = await this.#tryConfig(next);
    if (problems.length === 0) {
      this.#store.saveLastGood(next);
      this.#error = null;
      onConfirmed(this.#stored ?? next);
      journal.log('notice', 'config.activated', `configuration generation ${next.generation} is now active`, {
        hash: next.hash,
      });
      return;
    }
    this.#error = `configuration generation ${next.generation} was rolled back: ${problems.join('; ')}`;
    journal.log('error', 'config.rolled_back', this.#error, { hash: next.hash });
    await this.#tryConfig(previous);
    throw new HttpError('config_rolled_back', this.#error);
  }

  async #tryConfig(next: StoredConfig | null): Promise<readonly string[]> {
    try {
      this.#store.save(next);
    } catch (error) {
      return [`cannot save it to disk: ${(error as Error).message}`];
    }
    return this.#options.apply(this.#activate(next));
  }

  #activate(saved: StoredConfig | null): StoredConfig | null {
    this.#saved = saved;
    this.#stored = saved && { ...saved, config: selectDirectorConfig(saved.config, saved.self) };
    return this.#stored;
  }
}
