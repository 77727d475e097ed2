/**
 * Keeps unreadable state files under a new name, so that an operator or a newer release can still use their content.
 * The agent never changes or deletes a file that was set aside.
 */

import { join } from 'node:path';
import { type Finding, hostFinding } from '../../model/finding.ts';
import type { FileSystem } from './json-file.ts';

const SET_ASIDE_NAME = /\.unreadable-\d+$/;

/**
 * Gives a file the additional name `<base>.unreadable-<number>`. A hard link needs no free disk space and no read
 * access, and the valid entries stay under the old name until a new file replaces them. A folder is renamed instead.
 * @returns the new name
 * @throws the I/O error
 */
export function setAside(fs: FileSystem, path: string, base = path): string {
  const original = fs.lstatSync(path);
  for (let number = 1; ; number++) {
    const copy = `${base}.unreadable-${number}`;
    const existing = fs.lstatSync(copy, { throwIfNoEntry: false });
    if (existing?.ino === original.ino) return copy;
    if (existing !== undefined) continue;
    if (original.isDirectory()) fs.renameSync(path, copy);
    else fs.linkSync(path, copy);
    return copy;
  }
}

/** Returns one alarm for each file that was set aside. The alarm lasts until an operator removes the file. */
export function getSetAsideAlarms(fs: FileSystem, folders: readonly string[]): Finding[] {
  return [...new Set(folders)]
    .flatMap((folder) => listSetAsideFiles(fs, folder))
    .map((path) =>
      hostFinding(
        'agent.state_file',
        `a state file was unreadable and is kept as ${path}`,
        `check its content, then delete it`,
      ),
    );
}

function listSetAsideFiles(fs: FileSystem, folder: string): string[] {
  try {
    return fs
      .readdirSync(folder)
      .filter((name) => SET_ASIDE_NAME.test(name))
      .map((name) => join(folder, name));
  } catch {
    return []; // The folder does not exist until the first file is written.
  }
}
