/** What a topology says and keepalived.conf cannot: told, never dropped in silence. */
import type { Argv } from '../../../../model/config/vrrp-instance.ts';
import { commandText } from './conf-syntax.ts';

export interface Untold {
  /** Where it stands in the topology: `services.http.slow_start`. */
  readonly path: string;
  /** Why, and what keepalived does instead: one clause. */
  readonly why: string;
}

export class Telling {
  readonly #all = new Map<string, Untold>();

  /** Each once, in the order in which they were met. */
  get all(): readonly Untold[] {
    return [...this.#all.values()];
  }

  say(path: string, why: string): void {
    this.#all.set(`${path} ${why}`, { path, why });
  }

  /** The same for what is only to be said when it holds. */
  sayIf(holds: boolean, path: string, why: string): void {
    if (holds) this.say(path, why);
  }

  /** `KEYWORD "command" USER`, or nothing for what has no command. */
  command(keyword: string, argv: Argv | null, user: string | null, path: string): string[] {
    if (argv === null) return [];
    const text = commandText(argv);
    if (text === undefined) this.say(path, 'keepalived splits commands by blanks, and an argument has quotes in it');
    return text === undefined ? [] : [[keyword, text, user].filter((part) => part !== null).join(' ')];
  }
}
