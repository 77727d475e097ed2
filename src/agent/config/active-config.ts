/**
 * Manages the active configuration. Changes run one at a time. A new configuration is rolled back if it cannot be
 * saved, or if the kernel or the VRRP process rejects it. One that is on trial stays only if it is confirmed.
 */

import { selectDirectorConfig } from '../../model/config/per-director.ts';
import type { UndoneTrial } from '../../model/status/agent-state.ts';
import { formatUndoneTrial, TRIAL_MS } from '../../model/status/trial.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { StoredConfig } from './config-schema.ts';
import { ConfigStore } from './config-store.ts';
import { TrialStore, type TrialStoreOptions } from './trial-store.ts';
import { upgradeConfig } from './upgrade-config.ts';

export interface ActiveConfigOptions extends TrialStoreOptions {
  /**
   * Applies a configuration, or no configuration if null.
   * @param isReturn - whether it was active before, so that its health results count again
   * @returns the errors; empty on success
   */
  readonly apply: (stored: StoredConfig | null, isReturn: boolean) => Promise<readonly string[]>;
  /** Called before a trial changes anything. */
  readonly onTrial: () => void;
  /** Called after a configuration was applied, and after the end of a trial. */
  readonly onActivated: (stored: StoredConfig | null) => void;
}

export interface Trial {
  readonly confirmed: StoredConfig;
  /** In epoch ms. */
  readonly since: number;
  readonly untilMs: number;
}

export type UndoCause = Pick<UndoneTrial, 'cause' | 'reason'>;

/**
 * `restore` accepts a generation below the active one. A restored configuration keeps its generation, because a higher
 * one would make the other directors count their own as outdated.
 */
export type InstallMode = 'permanent' | 'trial' | 'restore';

export const EXPIRED: UndoCause = { cause: 'expired', reason: 'lvsctl neither confirmed it nor kept it alive' };
const RESTARTED: UndoCause = {
  cause: 'restarted',
  reason: 'the agent or the machine restarted before lvsctl confirmed it',
};

export class ActiveConfig {
  readonly #options: ActiveConfigOptions;
  readonly #store: ConfigStore;
  readonly #trials: TrialStore;
  #saved: StoredConfig | null = null;
  #stored: StoredConfig | null = null;
  #error: string | null = null;
  #trial: Trial | null = null;
  #undone: UndoneTrial | undefined;
  #changes: Promise<unknown> = Promise.resolve();
  #unfinished = 0;

  constructor(options: ActiveConfigOptions) {
    this.#options = options;
    this.#store = new ConfigStore(options, options.configPath);
    this.#trials = new TrialStore(options);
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

  get trial(): Trial | null {
    return this.#trial;
  }

  /** The trial whose end has restored the active configuration. */
  get undone(): UndoneTrial | undefined {
    return this.#undone;
  }

  get isChanging(): boolean {
    return this.#unfinished > 0;
  }

  /**
   * Loads the configuration from disk at start-up and makes it the active one. A trial ends with a restart, because the
   * agent no longer knows the state before it, and the new configuration may have caused a crash.
   * @returns whether it has undone a trial
   */
  load(): boolean {
    const { stored: loaded, error } = this.#store.load();
    const [confirmed, isTrialStart] = [this.#trials.readConfirmed(), this.#trials.takeStartMark()];
    const { lastUndone } = this.#trials;
    this.#error = error;
    this.#activate(loaded && upgradeConfig(loaded));
    if (confirmed === undefined || (error === null && confirmed.hash === loaded?.hash)) {
      if (lastUndone !== undefined && isSame(lastUndone.restored, loaded)) this.#undone = lastUndone;
      this.#endTrialFiles('active');
      return false;
    }
    if (!isTrialStart || error !== null) {
      this.#returnTo(upgradeConfig(confirmed), RESTARTED);
      return true;
    }
    this.#trial = this.#createTrial(upgradeConfig(confirmed));
    this.#logTrialStart();
    return false;
  }

  /**
   * Saves and applies a new configuration. The first one is never on trial, because there is nothing to return to.
   * @throws HttpError
   */
  install(next: StoredConfig, mode: InstallMode = 'permanent'): Promise<void> {
    return this.#change(async () => {
      const confirmed = this.#trial?.confirmed ?? this.#saved;
      if (mode !== 'restore' && confirmed !== null && next.generation < confirmed.generation) {
        throw new HttpError(
          'stale_generation',
          `configuration generation ${next.generation} is older than the active generation ${confirmed.generation}`,
        );
      }
      if (!isSame(next, this.#saved))
        await this.#undo({ cause: 'requested', reason: `a request replaced it with generation ${next.generation}` });
      await this.#install(
        upgradeConfig(next),
        mode === 'trial' && confirmed?.hash !== next.hash ? confirmed : null,
        mode,
      );
    });
  }

  /** @throws HttpError if that configuration is not active */
  renew(hash: string): void {
    this.#requireActive(hash);
    if (this.#trial !== null) this.#trial = { ...this.#trial, untilMs: this.#options.clock.now() + TRIAL_MS };
  }

  /** @throws HttpError if that configuration is not active; the I/O error */
  confirm(hash: string): Promise<void> {
    return this.#change(async () => {
      const saved = this.#requireActive(hash);
      if (this.#trial === null) return;
      this.#makePermanent(saved);
      this.#options.onActivated(this.#stored);
    });
  }

  /** Returns to the confirmed configuration. Does nothing without a trial. */
  undo(cause: UndoCause): Promise<void> {
    return this.#change(() => this.#undo(cause));
  }

  #change(work: () => Promise<void>): Promise<void> {
    this.#unfinished++;
    const result = this.#changes.then(work).finally(() => this.#unfinished--);
    this.#changes = result.catch(() => {});
    return result;
  }

  /** @param confirmed - null for a permanent change */
  async #install(next: StoredConfig, confirmed: StoredConfig | null, mode: InstallMode): Promise<void> {
    const { journal, onTrial, onActivated } = this.#options;
    const [previous, trial] = [this.#saved, this.#trial];
    if (confirmed !== null && trial === null) onTrial();
    if (confirmed !== null) this.#trial = this.#createTrial(confirmed);
    const problems = await this.#tryConfig(next, mode === 'restore');
    if (problems.length > 0) {
      this.#error = `configuration generation ${next.generation} was rolled back: ${problems.join('; ')}`;
      journal.log('error', 'config.rolled_back', this.#error, { hash: next.hash });
      await this.#tryConfig(previous, true);
      this.#trial = trial;
      if (trial === null && confirmed !== null) this.#restoreFiles(confirmed);
      throw new HttpError('config_rolled_back', this.#error);
    }
    if (confirmed === null) this.#makePermanent(next);
    else this.renew(next.hash);
    this.#error = null;
    if (!isSame(next, previous)) this.#undone = undefined;
    onActivated(this.#stored);
    journal.log('notice', 'config.activated', `configuration generation ${next.generation} is now active`, {
      hash: next.hash,
    });
    if (confirmed !== null) this.#logTrialStart();
  }

  async #tryConfig(next: StoredConfig | null, isReturn: boolean): Promise<readonly string[]> {
    try {
      if (this.#trial !== null) this.#trials.begin();
      this.#store.save(next);
    } catch (error) {
      return [`cannot save it to disk: ${(error as Error).message}`];
    }
    return this.#options.apply(this.#activate(next), isReturn);
  }

  #makePermanent(saved: StoredConfig): void {
    const { generation, hash } = saved;
    this.#trials.end('active');
    this.#store.saveLastGood(saved);
    if (this.#trial === null) return;
    this.#trial = null;
    const message = `configuration generation ${generation} is confirmed`;
    this.#options.journal.log('notice', 'config.trial_confirmed', message, { hash });
  }

  async #undo(cause: UndoCause): Promise<void> {
    if (this.#trial === null) return;
    const { apply, onActivated, journal } = this.#options;
    const { confirmed } = this.#trial;
    this.#returnTo(confirmed, cause);
    const problems = await apply(this.#stored, true);
    this.#error =
      problems.length === 0
        ? null
        : `configuration generation ${confirmed.generation} was restored with errors: ${problems.join('; ')}`;
    if (this.#error !== null) journal.log('error', 'config.write_failed', this.#error, { hash: confirmed.hash });
    onActivated(this.#stored);
  }

  #returnTo(confirmed: StoredConfig, cause: UndoCause): void {
    const { clock, journal } = this.#options;
    const { generation = 0, hash = '' } = this.#saved ?? {};
    const restored = { generation: confirmed.generation, hash: confirmed.hash };
    this.#trial = null;
    this.#restoreFiles(confirmed);
    this.#activate(confirmed);
    this.#undone = { generation, hash, restored, at: clock.wall(), ...cause };
    this.#trials.addUndone(this.#undone);
    journal.log('warning', 'config.trial_undone', formatUndoneTrial(this.#undone), { hash });
  }

  #restoreFiles(confirmed: StoredConfig): void {
    this.#endTrialFiles('confirmed');
    this.#store.saveVrrpPart(confirmed);
  }

  /** After a failure the files stay, so the next start undoes the trial. */
  #endTrialFiles(keeps: 'active' | 'confirmed'): void {
    try {
      this.#trials.end(keeps);
    } catch (error) {
      const message = `cannot record the end of a trial on disk: ${(error as Error).message}`;
      this.#options.journal.log('error', 'config.write_failed', message);
    }
  }

  #createTrial(confirmed: StoredConfig): Trial {
    const { clock } = this.#options;
    return { confirmed, since: clock.wall(), untilMs: clock.now() + TRIAL_MS };
  }

  #logTrialStart(): void {
    const { generation = 0, hash = '' } = this.#saved ?? {};
    const message = `configuration generation ${generation} is on trial until lvsctl confirms it`;
    this.#options.journal.log('notice', 'config.trial_started', message, { hash });
  }

  #requireActive(hash: string): StoredConfig {
    if (this.#saved?.hash === hash) return this.#saved;
    const isUndone = this.#undone?.hash === hash;
    const why = isUndone && this.#undone ? formatUndoneTrial(this.#undone) : 'that configuration is not active';
    throw new HttpError('no_trial', why);
  }

  #activate(saved: StoredConfig | null): StoredConfig | null {
    this.#saved = saved;
    this.#stored = saved && { ...saved, config: selectDirectorConfig(saved.config, saved.self) };
    return this.#stored;
  }
}

function isSame(one: UndoneTrial['restored'], other: UndoneTrial['restored'] | null): boolean {
  return one.hash === other?.hash && one.generation === other.generation;
}
