/** Collects the topology settings that keepalived.conf cannot express, so that the export reports them. */

import type { Argv } from '../../../../model/config/field-schemas.ts';
import type { RunAs } from '../../../../model/config/schema/run-as.ts';
import { formatSeconds, isQuotable, MAX_LINE_BYTES, quoteCommand, quoteWord } from './conf-syntax.ts';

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

  /** Returns the line, or records the setting and returns no line if it is too long for keepalived. */
  formatLine(keyword: string, value: string, path: string): string[] {
    const line = `${keyword} ${value}`;
    if (new TextEncoder().encode(line).length <= MAX_LINE_BYTES) return [line];
    this.add(path, `not exported, because the line \`${keyword}\` would have more than ${MAX_LINE_BYTES} bytes`);
    return [];
  }

  /** Like `formatLine`, for a value of one word. Returns no line if there is no value. */
  formatWord(keyword: string, text: string | null, path: string): string[] {
    if (text === null) return [];
    if (isQuotable(text)) return this.formatLine(keyword, quoteWord(text), path);
    const characters = 'a double quote, a control character, `$_` or a final backslash';
    this.add(path, `not exported, because \`${keyword}\` cannot contain ${characters}`);
    return [];
  }

  /** Quotes an interface name or a label, which cannot be left out. Characters that keepalived cannot read become `_`. */
  formatName(name: string, path: string): string {
    if (isQuotable(name)) return quoteWord(name);
    const replaced = name.replaceAll(/["\\$\p{Cc}]/gu, '_');
    this.add(path, `the name ${JSON.stringify(name)} is exported as ${replaced}, because keepalived cannot read it`);
    return quoteWord(replaced);
  }

  /** Like `formatLine`, for `KEYWORD "command" USER GROUP`. Returns no line if there is no command. */
  formatCommand(keyword: string, argv: Argv | null, runAs: RunAs | null, path: string): string[] {
    if (argv === null) return [];
    const usesVariables = argv.some((word) => /\bLVS_[A-Z]/.test(word));
    this.addIf(usesVariables, path, 'the command uses an LVS_ variable, which keepalived does not set');
    return this.formatLine(
      keyword,
      [quoteCommand(argv), ...(runAs === null ? [] : [this.formatOwner(runAs, path)])].join(' '),
      path,
    );
  }

  /** Returns `USER [GROUP]`. An import of the result sets `unconfined` for root only. */
  formatOwner({ user, group, unconfined, env }: RunAs, path: string): string {
    this.addIf(env !== undefined, path, '`env` is not exported; set the variables in the script');
    const key = unconfined ? '`unconfined` is not exported' : 'the sandbox is not exported';
    this.addIf(
      (user === 'root') !== Boolean(unconfined),
      path,
      `${key}; keepalived runs every command with all rights of its user`,
    );
    return [user, ...(group === undefined ? [] : [group])].map(quoteWord).join(' ');
  }

  /** Returns the line for a duration that keepalived 2.2 accepts only in whole seconds. The value is rounded up. */
  formatWholeSeconds(keyword: string, ms: number, path: string, maxMs = Number.POSITIVE_INFINITY): string {
    const seconds = formatSeconds(Math.min(Math.ceil(ms / 1000) * 1000, maxMs));
    this.addIf(
      seconds !== formatSeconds(ms),
      path,
      `exported as ${seconds}s, because \`${keyword}\` does not accept ${formatSeconds(ms)} seconds`,
    );
    return `${keyword} ${seconds}`;
  }
}
