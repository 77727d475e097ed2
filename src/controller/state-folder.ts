/** Locates the folder on the operator's machine in which lvsctl keeps run history, run logs and preferences. */

import { homedir } from 'node:os';
import { join } from 'node:path';
import { getSystem } from './system.ts';

/** Returns the state folder. A relative XDG_STATE_HOME is ignored, as the XDG Base Directory Specification requires. */
export function getStateFolder(env: Readonly<Record<string, string | undefined>> = getSystem().env): string {
  const base = env['XDG_STATE_HOME'];
  return join(base?.startsWith('/') ? base : join(homedir(), '.local/state'), 'lvsctl');
}
