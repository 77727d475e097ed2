/** A fault that costs sessions at the next failover. It is logged when it changes, and is an alarm while it lasts. */
import type { Journal } from '../runtime/journal.ts';

export class Risk {
  readonly #journal: Journal;
  readonly #describe: (cause: string) => string;
  readonly #failuresForAlarm: number;
  #failures = 0;
  #alarm: string | undefined;

  /** @param failuresForAlarm - one failure is no alarm, because the sync daemon may be restarting */
  constructor(journal: Journal, describe: (cause: string) => string, failuresForAlarm = 2) {
    this.#failuresForAlarm = failuresForAlarm;
    this.#journal = journal;
    this.#describe = describe;
  }

  get alarms(): string[] {
    return this.#alarm === undefined ? [] : [this.#alarm];
  }

  raise(cause: string): void {
    const alarm = this.#describe(cause);
    if (++this.#failures < this.#failuresForAlarm || alarm === this.#alarm) return;
    this.#journal.log('warning', 'ipvs.sessions_at_risk', alarm);
    this.#alarm = alarm;
  }

  clear(): void {
    [this.#failures, this.#alarm] = [0, undefined];
  }

  /** @returns whether the work has succeeded */
  async watch(work: Promise<unknown>): Promise<boolean> {
    try {
      await work;
      this.clear();
      return true;
    } catch (error) {
      this.raise((error as Error).message);
      return false;
    }
  }
}
