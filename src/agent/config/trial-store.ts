/**
 * The files of a trial. A trial runs while confirmed.json exists. That file is a second name of the earlier config.json,
 * so going back is a rename, which is atomic and needs no free disk space. lvsctl creates it too if it starts the
 * agent with a new configuration.
 */
import { dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { integer, timeSchema } from '../../model/config/field-schemas.ts';
import type { UndoneTrial } from '../../model/status/agent-state.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { type StoredConfig, storedConfigSchema } from './config-schema.ts';

/** As many as the history has entries. */
const MAX_UNDONE = 20;

const identity = { generation: integer(0, Number.MAX_SAFE_INTEGER), hash: z.string() };
const undoneSchema = z.array(
  z.object({ ...identity, restored: z.object(identity), at: timeSchema, cause: z.string(), reason: z.string() }),
);

export interface TrialStoreOptions extends Runtime {
  readonly configPath: string;
  readonly runtimeFolder: string;
}

export class TrialStore {
  readonly #options: TrialStoreOptions;
  readonly #confirmedPath: string;
  readonly #undoneFile: StateFile<readonly UndoneTrial[]>;
  #undone: readonly UndoneTrial[];

  constructor(options: TrialStoreOptions) {
    const folder = dirname(options.configPath);
    this.#options = options;
    this.#confirmedPath = join(folder, 'confirmed.json');
    this.#undoneFile = new StateFile<readonly UndoneTrial[]>(options, {
      path: join(folder, 'undone-trials.json'),
      name: 'trials',
      schema: undoneSchema,
      entryDepth: 1,
      consequence: 'the history lacks some undone trials',
    });
    this.#undone = this.#undoneFile.read() ?? [];
  }

  get lastUndone(): UndoneTrial | undefined {
    return this.#undone.at(-1);
  }

  addUndone(trial: UndoneTrial): void {
    this.#undone = [...this.#undone, trial].slice(-MAX_UNDONE);
    this.#undoneFile.write(this.#undone);
  }

  /** Returns whether lvsctl has started this agent for a trial. Its mark in /run counts only once. */
  takeStartMark(): boolean {
    const { fs, runtimeFolder } = this.#options;
    const path = join(runtimeFolder, 'trial');
    const exists = fs.existsSync(path);
    fs.rmSync(path, { force: true });
    return exists;
  }

  readConfirmed(): StoredConfig | undefined {
    return new StateFile<StoredConfig>(this.#options, {
      path: this.#confirmedPath,
      name: 'config',
      schema: storedConfigSchema,
      readFailedCode: 'config.load_failed',
      consequence: 'the configuration that was on trial stays active',
    }).read();
  }

  /**
   * Call this before config.json is replaced. The file of an earlier trial stays.
   * @throws the I/O error
   */
  begin(): void {
    const { fs, configPath } = this.#options;
    if (!fs.existsSync(this.#confirmedPath)) fs.linkSync(configPath, this.#confirmedPath);
  }

  /**
   * Ends the trial, if there is one.
   * @param keeps - the configuration that is in config.json afterwards
   * @throws the I/O error
   */
  end(keeps: 'active' | 'confirmed'): void {
    const { fs, configPath } = this.#options;
    if (!fs.existsSync(this.#confirmedPath)) return;
    if (keeps === 'confirmed') fs.renameSync(this.#confirmedPath, configPath);
    // A rename does nothing if both names belong to one file.
    fs.rmSync(this.#confirmedPath, { force: true });
    this.#syncFolder();
  }

  /** Without this, a power loss could undo a configuration that was confirmed. */
  #syncFolder(): void {
    const { fs, configPath } = this.#options;
    const folder = fs.openSync(dirname(configPath), 'r');
    try {
      fs.fsyncSync(folder);
    } finally {
      fs.closeSync(folder);
    }
  }
}
