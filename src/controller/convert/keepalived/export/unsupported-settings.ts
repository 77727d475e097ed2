/** Collects the topology settings that keepalived.conf cannot express, so that the export reports them. */
import type { Argv } from '../../../../model/config/vrrp-instance.ts';
import { quoteCommand } from './conf-syntax.ts';

export interface UnsupportedSetting {
  /** The topology key of the setting, such as `services.http.slow_start`. */
  readonly path: string;
  /** Why the setting cannot be exported, and what keepalived does instead. */
  readonly why: string;
}

export class UnsupportedSettings {
  readonly #all = new Map<string, UnsupportedSetting>();

  /** The unsupported settings collected so far, without duplicates, in the order in which they were added. */
  get all(): readonly UnsupportedSetting[] {
    return [...this.#all.values()];
  }

  add(path: string, why: string): void {
    this.#all.set(`${path} ${why}`, { path, why });
  }

  addIf(condition: boolean, path: string, why: string): void {
    if (condition) this.add(path, why);
  }

  /**
   * Returns the line `KEYWORD "command" USER`. Returns no line if there is no command. If the command cannot be quoted,
   * returns no line and records the setting as unsupported.
   */
  formatCommand(keyword: string, argv: Argv | null, user: string | null, path: string): string[] {
    if (argv === null) return [];
    const text = quoteCommand(argv);
    if (text === undefined)
      this.add(
        path,
        'the command is not exported, because keepalived cannot express an argument that is empty or contains a quote, backslash or line break',
      );
    return text === undefined ? [] : [[keyword, text, user].filter((part) => part !== null).join(' ')];
  }
}
