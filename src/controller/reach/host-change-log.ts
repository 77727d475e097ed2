/**
 * Logs each change on the host itself, for administrators who do not use lvsctl. Lines are written before the changes
 * are made, so the log shows what was in progress after a power failure. A failure to write the log does not stop the
 * changes. Does no I/O.
 */

import { toSingleLine } from '../../model/single-line-text.ts';
import type { Change } from '../host/operations/host-operation-interface.ts';
import { getSystem } from '../system.ts';
import { quote } from '../transport/shell/quote.ts';
import type { Step } from '../transport/shell/script-step-types.ts';

export const HOST_LOG = '/var/log/lvsctl.log';

/** The log is rotated when it exceeds this size. One old file is kept. */
const MAX_LOG_BYTES = 1_048_576;

/**
 * Builds the shell commands that append the changes to the log file on the host.
 * @param signature - who makes the changes and why, such as `ops@desk: apply of shop`
 */
export function buildLogSteps(
  signature: string,
  changes: readonly Change[],
  now = new Date(getSystem().wall()),
): Step[] {
  if (changes.length === 0) return [];
  const at = `${now.toISOString().slice(0, 19)}Z`;
  const lines = changes.map(({ sign, what, why }) => toSingleLine(`${at} ${signature}: ${sign} ${what} (${why})`));
  return [{ name: 'log', text: buildLogScript(lines) }];
}

function buildLogScript(lines: readonly string[]): string {
  return `if [ -s ${HOST_LOG} ] && v=$(wc -c <${HOST_LOG}) && [ "$v" -gt ${MAX_LOG_BYTES} ]; then mv -f ${HOST_LOG} ${HOST_LOG}.1; fi 2>/dev/null
{ printf '%s\\n' ${lines.map(quote).join(' ')} >>${HOST_LOG}; } 2>/dev/null
:`;
}

/** The shell code that prints the last log lines about changes of the agent's configuration. */
export const CONFIG_LOG_SCRIPT = `grep -hF ': ~ configuration, generation ' ${HOST_LOG}.1 ${HOST_LOG} 2>/dev/null | tail -n 20
:`;

export interface LoggedRun {
  /** The operator, as `user@host`. */
  readonly who: string;
  readonly at: string;
  /** The name of the history entry that the run restored, or null if it was no rollback. */
  readonly restores: string | null;
}

/** Returns the name of an apply or a rollback in the log, which {@link findConfigAuthor} reads back. */
export function nameApplyRun(restores: string | null): string {
  return restores === null ? 'apply' : `rollback ${restores}`;
}

/**
 * Finds the last run that sent a generation of the configuration to the agent. The log is the only record of this for a
 * configuration that lvsctl 0.1.0 applied.
 */
export function findConfigAuthor(log: string, generation: number): LoggedRun | null {
  const lines = log.matchAll(
    /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ) (.+?): (?:rollback (\S+) )?.*: ~ configuration, generation (\d+) /gm,
  );
  const [, at, who, restores = null] = [...lines].findLast((line) => Number(line[4]) === generation) ?? [];
  return at === undefined || who === undefined ? null : { who, at, restores };
}
