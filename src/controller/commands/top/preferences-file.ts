/**
 * Saves the view, sort order and filters of `lvsctl top` between runs, in one file per cluster under
 * $XDG_STATE_HOME/lvsctl.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getStateFolder } from '../../state-folder.ts';
import { type Preferences, parsePreferences } from '../../tui/state/ui-state.ts';

export function getPreferencesPath(cluster: string): string {
  // Use a hash as the file name if the cluster name is not safe to use in a path.
  const name = /^[\w.-]{1,100}$/.test(cluster) ? cluster : createHash('sha256').update(cluster).digest('hex');
  return join(getStateFolder(), 'top', `${name}.json`);
}

/** Reads the saved preferences of `lvsctl top`. Returns the defaults if the file is missing or unreadable. */
export function readPreferences(path: string): Preferences {
  return parsePreferences(readJsonFile(path));
}

/**
 * Saves the preferences of `lvsctl top`. An unreadable file is first renamed to `NAME.unreadable`. Write errors are
 * ignored, so that a full disk or a read-only home directory does not make the command fail on exit.
 */
export function writePreferences(path: string, preferences: Preferences): void {
  const temporary = `${path}.${process.pid}`;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(temporary, `${JSON.stringify(preferences)}\n`, { mode: 0o600 });
    if (existsSync(path) && readJsonFile(path) === null) renameSync(path, `${path}.unreadable`);
    renameSync(temporary, path);
  } catch {
    rmSync(temporary, { force: true });
  }
}

/** Returns null if the file is missing or unreadable. */
function readJsonFile(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    return null;
  }
}
