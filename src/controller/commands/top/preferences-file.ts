/** View, order and filter of each cluster, from one run of `lvsctl top` to the next: a file a cluster below $XDG_STATE_HOME/lvsctl. */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getStateFolder } from '../../output/run-log.ts';
import { type Preferences, parsePreferences } from '../../tui/state/ui-state.ts';

export function getPreferencesPath(cluster: string): string {
  // a cluster may be called anything
  const name = /^[\w.-]{1,100}$/.test(cluster) ? cluster : createHash('sha256').update(cluster).digest('hex');
  return join(getStateFolder(), 'top', `${name}.json`);
}

/** What cannot be read was never kept. */
export function readPreferences(path: string): Preferences {
  try {
    return parsePreferences(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    return parsePreferences(null);
  }
}

/** A full disk or a home that nobody may write to is no reason to complain at the end. */
export function writePreferences(path: string, preferences: Preferences): void {
  const temporary = `${path}.${process.pid}`;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(temporary, `${JSON.stringify(preferences)}\n`, { mode: 0o600 });
    renameSync(temporary, path);
  } catch {
    rmSync(temporary, { force: true });
  }
}
