/** Reads keywords that turn a setting on. A switch takes `on` or `off`; a flag takes no value. */
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

/** Reads the argument of a keyword that is on without one. Returns undefined if the argument is invalid. */
export function toSwitch({ words: [, word = 'on'] }: Statement): boolean | undefined {
  return /^(on|true|yes)$/.test(word) || (/^(off|false|no)$/.test(word) ? false : undefined);
}

/** The flags that have code of their own. `alpha` and `inhibit_on_failure` are not listed, because they are flags only in a virtual_server. */
export const FLAGS: ReadonlySet<string> = new Set(
  `accept nopreempt preempt vmac_xmit_base global_tracking sync_group_tracking_weight
  full_command enable_script_security no_email_faults lvs_flush ha_suspend sorry_server_inhibit sh-port
  sh-fallback mh-port mh-fallback flag-1 flag-2 regex_no_match`.split(/\s+/),
);

/** keepalived reads `nopreempt off` as `nopreempt`. */
export function reportFlagValue(statement: Statement, notes: ImportNotes): void {
  if (toSwitch(statement) === true) return;
  const [keyword, word] = statement.words;
  const reason = `keepalived also ignores '${word}' and reads this line as \`${keyword}\`, which takes no value here`;
  notes.add('decide', statement.at, formatStatement(statement), reason);
}
