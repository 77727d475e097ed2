/** Reads playbooks, and the files that their tasks refer to, from the controller's file system. */

import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { formatByteLimit } from '../../model/input-limits.ts';
import { readTextFile, TextFileError } from '../read-text-file.ts';
import type { LocalFile } from './definition/module.ts';
import type { FileReader } from './parse/source-file.ts';

export const DISK_FILES: FileReader = {
  read(path, syntax) {
    try {
      return readTextFile(path, syntax);
    } catch (error) {
      if (error instanceof TextFileError) throw error;
      return null;
    }
  },
  list(folder) {
    try {
      return readdirSync(folder).sort();
    } catch {
      return [];
    }
  },
};

/**
 * Lists the directories in which Ansible looks for a file, in order.
 * @param subfolder - `files` or `templates`
 * @param owners - the file of the task and the file of its play
 */
export function listSearchFolders(subfolder: string, owners: readonly string[]): string[] {
  return [...new Set(owners.map(dirname))].flatMap((folder) => [resolve(folder, subfolder), resolve(folder)]);
}

/**
 * Creates a function that finds and reads the local files that tasks refer to. The function looks in the given
 * directories, which may be relative to the playbook, and then in the playbook's own directory.
 */
export function createLocalFileFinder(
  playbook: string,
): (name: string, folders: readonly string[], maxBytes?: number) => LocalFile {
  const playbookFolder = dirname(resolve(playbook));
  return (name, folders, maxBytes = Number.POSITIVE_INFINITY) => {
    const expanded = name.replace(/^~(?=\/|$)/, homedir);
    const candidates = [...new Set([...folders, '.'].map((folder) => resolve(playbookFolder, folder, expanded)))];
    for (const path of candidates) {
      if (existsSync(path) && statSync(path).size > maxBytes)
        throw new Error(`${path} is larger than ${formatByteLimit(maxBytes)}, which is the limit`);
      const file = readLocalFile(path);
      if (file !== null) return file;
    }
    throw new Error(`cannot find ${name} on this machine (tried ${candidates.join(', ')})`);
  };
}

/**
 * Reads a local file, or a directory with all its contents.
 * @param ancestors the real paths of the enclosing directories, used to detect symbolic link loops
 */
function readLocalFile(path: string, ancestors: readonly string[] = []): LocalFile | null {
  try {
    const { mode, isFolder } = statLocalFile(path);
    if (isFolder) return { path, text: null, base64: '', mode, entries: new Map(readFolder(path, ancestors)) };
    const bytes = readFileSync(path);
    const text = bytes.toString();
    const isText = !bytes.includes(0) && Buffer.from(text).equals(bytes);
    return { path, text: isText ? text : null, base64: bytes.toString('base64'), mode };
  } catch (error) {
    if (error instanceof FolderError) throw error;
    return null;
  }
}

function statLocalFile(path: string) {
  const stats = statSync(path);
  // A pipe without a writer would block forever, and a device such as /dev/zero has no end.
  if (stats.isFIFO() || (stats.isCharacterDevice() && path !== '/dev/null')) throw new Error(`${path} is not a file`);
  return { mode: stats.mode & 0o777, isFolder: stats.isDirectory() };
}

/** Thrown to abort the reading of a directory, so that an incomplete directory is never copied. */
class FolderError extends Error {}

function* readFolder(folder: string, ancestors: readonly string[]): Generator<readonly [string, LocalFile]> {
  const real = realpathSync(folder);
  if (ancestors.includes(real))
    throw new FolderError(`symbolic link loop: ${folder} points to one of its parent directories`);
  for (const name of readdirSync(folder).sort()) {
    const file = readLocalFile(join(folder, name), [...ancestors, real]);
    if (file === null) throw new FolderError(`cannot read ${join(folder, name)}`);
    yield [name, file];
    for (const [path, entry] of file.entries ?? []) yield [`${name}/${path}`, entry];
  }
}
