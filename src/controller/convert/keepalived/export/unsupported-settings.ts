/** What a topology says and keepalived.conf cannot: told, never dropped in silence. */
import type { Argv } from '../../../../model/config/vrrp-instance.ts';
import { quoteCommand } from './conf-syntax.ts';

export interface UnsupportedSetting {
  /** Where it stands in the topology: `services.http.slow_start`. */
  readonly path: string;
  /** Why, and what keepalived does instead: one clause. */
  readonly why: string;
}

export class UnsupportedSettings {
  readonly #all = new Map<string, UnsupportedSetting>();

  /** Each once, in the order in which they were met. */
  get all(): readonly UnsupportedSetting[] {
    return [...this.#all.values()];
  }

  add(path: string, why: string): void {
    this.#all.set(`${path} ${why}`, { path, why });
  }

  /** The same for what is only to be said when it holds. */
  addIf(condition: boolean, path: string, why: string): void {
    if (condition) this.add(path, why);
  }

  /** `KEYWORD "command" USER`, or nothing for what has no command. */
  formatCommand(keyword: string, argv: Argv | null, user: string | null, path: string): string[] {
    if (argv === null) return [];
    const text = quoteCommand(argv);
    if (text === undefined) this.add(path, 'keepalived splits commands by blanks, and an argument has quotes in it');
    return text === undefined ? [] : [[keyword, text, user].filter((part) => part !== null).join(' ')];
  }
}
