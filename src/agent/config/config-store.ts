/**
 * Stores the active configuration (config.json), the VRRP process's part of it, and the last confirmed one
 * (last-good.json).
 */

import { join } from 'node:path';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { memoize } from '../../model/memoize.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { writeVrrpConfig } from '../vrrp/files/vrrp-config-file.ts';
import { type StoredConfig, storedConfigSchema } from './config-schema.ts';

export class ConfigStore {
  readonly #path: string;
  readonly #runtime: Runtime;
  readonly #current: StateFile<StoredConfig>;
  readonly #lastGood: StateFile<StoredConfig>;

  /** @param path - path of config.json; last-good.json is in the same folder */
  constructor(runtime: Runtime, path: string) {
    const shared = {
      name: 'config',
      schema: storedConfigSchema,
      serialize: (stored: StoredConfig) => serializeInParts(stored, runtime.createUuid()),
      readFailedCode: 'config.load_failed',
      writeFailedCode: 'config.write_failed',
    } as const;
    this.#path = path;
    this.#runtime = runtime;
    this.#current = new StateFile<StoredConfig>(runtime, {
      ...shared,
      path,
      consequence: 'the agent uses the last configuration that worked, if there is one',
    });
    this.#lastGood = new StateFile<StoredConfig>(runtime, {
      ...shared,
      path: join(path, '..', 'last-good.json'),
      consequence: 'the agent has no configuration to fall back to until the next `lvsctl apply`',
    });
  }

  /**
   * Loads config.json. If config.json exists but is unreadable or invalid, it is set aside and last-good.json takes its
   * place, because the VRRP process also reads config.json. `stored` is null if there is no usable configuration.
   */
  load(): { readonly stored: StoredConfig | null; readonly error: string | null } {
    const current = this.#current.read();
    const lastGood = this.#lastGood.read();
    const problem = this.#current.readProblem;
    if (problem === null) {
      this.saveVrrpPart(current ?? null);
      // Fill the cache now, so that the first change does not wait for it.
      for (const service of current?.config.services ?? []) serializeService(service);
      return { stored: current ?? null, error: null };
    }
    if (lastGood !== undefined) this.#current.write(lastGood);
    return { stored: lastGood ?? null, error: `cannot load ${this.#path}: ${problem}` };
  }

  /**
   * Writes config.json, or removes it if `stored` is null.
   * @throws if the write fails
   */
  save(stored: StoredConfig | null): void {
    this.#current.writeOrThrow(stored ?? undefined);
    this.saveVrrpPart(stored);
  }

  /** Saves a configuration that was applied and confirmed as last-good.json. */
  saveLastGood(stored: StoredConfig): void {
    this.#lastGood.write(stored);
  }

  /** Call this after config.json was replaced in another way. */
  saveVrrpPart(stored: StoredConfig | null): void {
    try {
      writeVrrpConfig(this.#runtime.fs, this.#path, stored);
    } catch (error) {
      const message = `cannot save the VRRP part of ${this.#path}, so the VRRP process reads the whole file`;
      this.#runtime.journal.log('warning', 'config.write_failed', `${message}: ${(error as Error).message}`);
    }
  }
}

/**
 * Returns a comma and the JSON of a service. The result is cached, because a change reaches the kernel only after the
 * whole file is on disk.
 */
const serializeService = memoize((service: ServiceConfig): Buffer => Buffer.from(`,${JSON.stringify(service)}`));

/** Returns the same text as JSON.stringify, and a newline. `placeholder` must not occur in that text. */
function serializeInParts(stored: StoredConfig, placeholder: string): Buffer[] {
  const outline = JSON.stringify({ ...stored, config: { ...stored.config, services: placeholder } });
  const [head, tail] = outline.split(`"${placeholder}"`);
  const services = stored.config.services.map((service, index) =>
    index === 0 ? serializeService(service).subarray(1) : serializeService(service),
  );
  return [Buffer.from(`${head}[`), ...services, Buffer.from(`]${tail}\n`)];
}
