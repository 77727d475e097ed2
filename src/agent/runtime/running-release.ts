/**
 * Identifies the release that this process runs from. A release folder is named after its content hash and has a
 * `version` file.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { basename, resolve } from 'node:path';

export interface RunningRelease {
  readonly hash: string;
  readonly version: string;
}

/**
 * Returns the hash and version of the running release. Both are `development` when the agent runs from a source
 * checkout.
 */
export function readRunningRelease(bundleFolder: string): RunningRelease {
  try {
    const folder = realpathSync(bundleFolder);
    return { hash: basename(folder), version: readFileSync(resolve(folder, 'version'), 'utf8').trim() };
  } catch {
    return { hash: 'development', version: 'development' };
  }
}
