/**
 * The locations of a lab's files. The state directory does not depend on XDG_STATE_HOME, because inventory/lab.yaml in
 * the repository contains the fixed path of that directory. Only the image cache is configurable, through
 * XDG_CACHE_HOME.
 */
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Machine } from './hosts-and-addresses.ts';
import { LabError } from './lab-error.ts';

export interface LabPaths {
  readonly name: string;
  readonly folder: string;
  /**
   * The PID file of the process that keeps the lab's namespaces alive. That process writes the file before it creates
   * anything, so that a partly started lab can be stopped.
   */
  readonly pidFile: string;
  /**
   * The file that is written after all machines have booted. If the file is missing, the lab is still starting, or the
   * start was interrupted.
   */
  readonly upFile: string;
  readonly key: string;
  readonly knownHosts: string;
  readonly sshConfig: string;
  readonly proxy: string;
  readonly inventory: string;
  /**
   * The file that stores a counter for choosing the client's source IP address, so that consecutive load tests use
   * different addresses.
   */
  readonly sources: string;
}

export const DEFAULT_NAME = 'default';

/**
 * Returns the file locations of the lab with this name.
 * @throws LabError if the name is not safe to use in a path
 */
export function getLabPaths(name: string = DEFAULT_NAME): LabPaths {
  if (!/^[a-z0-9][a-z0-9-]{0,30}$/.test(name)) {
    throw new LabError(
      `invalid lab name ${JSON.stringify(name)}: use 1 to 31 lowercase letters, digits or '-', and do not start with '-'`,
      { code: 5 },
    );
  }
  const folder = join(getLabsDir(), name);
  for (const path of [folder, getCacheDir()]) assertSafePath(path);
  return {
    name,
    folder,
    pidFile: join(folder, 'pid'),
    upFile: join(folder, 'up.json'),
    key: join(folder, 'key'),
    knownHosts: join(folder, 'known_hosts'),
    sshConfig: join(folder, 'ssh_config'),
    proxy: join(folder, 'proxy'),
    inventory: join(folder, 'inventory.yaml'),
    sources: join(folder, 'sources'),
  };
}

/**
 * Rejects a path with special characters. Lab paths appear in kernel command lines, where a comma is a separator. They
 * also appear in SSH options, where spaces and % are special.
 */
function assertSafePath(path: string): void {
  if (/[\s,%"'\\]/.test(path)) {
    throw new LabError(
      `cannot use ${JSON.stringify(path)} for the lab: the path must not contain spaces, commas, quotes, backslashes or %`,
      {
        hints: ['set HOME (and XDG_CACHE_HOME) to a path without these characters'],
      },
    );
  }
}

export function getLabsDir(): string {
  return join(homedir(), '.local/state/lvsctl/lab');
}

/** Returns the directory with a machine's copy-on-write disk, first-boot settings archive, host key and console log. */
export function getMachineDir(paths: LabPaths, machine: Machine): string {
  return join(paths.folder, machine);
}

export function getCacheDir(): string {
  return join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'lvsctl/lab');
}
