/**
 * Changes sysctls temporarily and restores them afterwards. The original values are stored on disk, so that they are
 * also restored if the agent crashes while a sysctl is changed.
 */

import * as z from 'zod/mini';
import { dictionary } from '../../model/config/field-schemas.ts';
import type { Sysctls } from '../kernel/sysctls.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';

interface SysctlChange {
  readonly before: string;
  readonly now: string;
}

type Settings = Readonly<Record<string, string>>;

const changeSchema = z.object({ before: z.string(), now: z.string() });

/**
 * How long a restored sysctl is still reported as temporarily changed. This is needed because lvsctl reads a host's
 * sysctls first and the agent's state afterwards. A value that is restored between the two reads would otherwise look
 * like an unexpected change.
 */
const REPORT_AFTER_RESTORE_MS = 10_000;

export class TemporarySysctls {
  readonly #sysctls: Sysctls;
  readonly #runtime: Runtime;
  readonly #file: StateFile<Readonly<Record<string, SysctlChange>>>;
  readonly #getConfiguredValue: (name: string) => string | undefined;
  #changes: Readonly<Record<string, SysctlChange>>;
  /**
   * Temporary sysctl values that were left in place when the agent restarted. They are kept until this process has
   * decided whether it still needs them.
   */
  readonly #inherited: Map<string, string>;
  #wanted: Settings = {};
  /** The sysctl values of each {@link acquire} call that is still in effect. */
  readonly #scoped: Settings[] = [];
  readonly #restored = new Map<string, { readonly change: SysctlChange; readonly atMs: number }>();
  /** The last logged error, kept so that the same error is not logged every second. */
  #lastError = '';

  /**
   * Creates the manager of temporary sysctl changes.
   * @param getConfiguredValue - returns the permanent value that the topology sets for a sysctl. A temporary change is
   * not undone if the topology now requires that same value.
   */
  constructor(
    runtime: Runtime,
    sysctls: Sysctls,
    path: string,
    getConfiguredValue: (name: string) => string | undefined,
  ) {
    this.#getConfiguredValue = getConfiguredValue;
    this.#sysctls = sysctls;
    this.#runtime = runtime;
    this.#file = new StateFile<Readonly<Record<string, SysctlChange>>>(runtime, {
      path,
      name: 'sysctls',
      schema: dictionary(changeSchema),
      entryDepth: 1,
      entryFields: Object.keys(changeSchema.shape),
      consequence: 'temporarily changed sysctls may not be restored',
    });
    this.#changes = this.#file.read() ?? {};
    this.#inherited = new Map(Object.entries(this.#changes).map(([name, { now }]) => [name, now]));
  }

  /** The sysctls that are temporarily changed or were just restored, by name. */
  get all(): Readonly<Record<string, SysctlChange>> {
    const nowMs = this.#runtime.clock.now();
    const recent = [...this.#restored].filter(([, { atMs }]) => nowMs - atMs < REPORT_AFTER_RESTORE_MS);
    return { ...Object.fromEntries(recent.map(([name, { change }]) => [name, change])), ...this.#changes };
  }

  /** Returns the value that a sysctl has apart from a temporary change, or undefined if it cannot be read. */
  readPermanent(name: string): string | undefined {
    const [current, change] = [this.#sysctls.read(name), this.#changes[name]];
    return change !== undefined && change.now === current ? change.before : current;
  }

  /**
   * Sets these sysctls, and restores the sysctls of the previous call that are no longer wanted. A sysctl is not
   * restored if another program has changed it in the meantime.
   */
  setWanted(wanted: Settings): void {
    this.#inherited.clear();
    this.#wanted = wanted;
    this.#reconcile();
  }

  /**
   * Sets the given sysctls temporarily, in addition to those of {@link setWanted}.
   * @returns a function that restores the sysctls; call it only once
   */
  acquire(settings: Settings): () => void {
    for (const name of Object.keys(settings)) this.#inherited.delete(name);
    this.#scoped.push(settings);
    this.#reconcile();
    return () => {
      this.#scoped.splice(this.#scoped.indexOf(settings), 1);
      this.#reconcile();
    };
  }

  /** Sets these sysctls, in addition to those of {@link setWanted}, while `work` runs. */
  async runWith<T>(settings: Settings, work: () => Promise<T>): Promise<T> {
    const restore = this.acquire(settings);
    try {
      return await work();
    } finally {
      restore();
    }
  }

  #reconcile(): void {
    const wanted: Settings = Object.assign(Object.fromEntries(this.#inherited), this.#wanted, ...this.#scoped);
    // Undo the changes in reverse order, because a value may be safe only together with one that was set before it.
    for (const [name, change] of Object.entries(this.#changes).toReversed()) {
      if (wanted[name] === change.now) this.#reapply(name, change);
      else this.#restore(name, change);
    }
    for (const [name, now] of Object.entries(wanted)) {
      if (this.#changes[name] !== undefined) continue;
      const before = this.#sysctls.read(name);
      if (before === undefined || before === now) continue;
      this.#save({ ...this.#changes, [name]: { before, now } }); // save first, so that a crash cannot lose the original value
      this.#write(name, now);
    }
  }

  /**
   * Sets a temporary sysctl value again if another program, such as `sysctl --system` or `lvsctl apply`, has replaced
   * it. The value of that program is the one to restore later. Skips values left over from before an agent restart,
   * because they may no longer be needed.
   */
  #reapply(name: string, { before, now }: SysctlChange): void {
    const current = this.#sysctls.read(name);
    if (this.#inherited.has(name) || current === undefined || current === now) return;
    if (current !== before) this.#save({ ...this.#changes, [name]: { before: current, now } });
    this.#write(name, now);
  }

  #restore(name: string, change: SysctlChange): void {
    if (this.#sysctls.read(name) === change.now && this.#getConfiguredValue(name) !== change.now) {
      if (!this.#write(name, change.before)) return;
      this.#restored.set(name, { change, atMs: this.#runtime.clock.now() });
    }
    const { [name]: _, ...rest } = this.#changes;
    this.#save(rest);
  }

  #write(name: string, value: string): boolean {
    const error = this.#sysctls.write(name, value);
    if (error !== undefined && error.message !== this.#lastError)
      this.#runtime.journal.log('error', 'agent.sysctl_write_failed', error.message);
    this.#lastError = error?.message ?? '';
    return error === undefined;
  }

  #save(changes: Readonly<Record<string, SysctlChange>>): void {
    this.#changes = changes;
    this.#file.write(changes);
  }
}
