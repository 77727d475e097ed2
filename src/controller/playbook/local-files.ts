/** Reads playbooks, and the files that their tasks refer to, from the controller's file system. */
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import type { LocalFile } from './definition/module.ts';
import type { FileReader } from './parse/source-file.ts';

export const DISK_FILES: FileReader = {
  read(path) {
    try {
      return readFileSync(path, 'utf8');
    } catch {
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
 * Creates a function that finds and reads the local files that tasks refer to. Like Ansible, the function first looks
 * in `files/` or `templates/` next to the playbook, then in the playbook's own directory.
 */
export function createLocalFileFinder(playbook: string): (name: string, folders: readonly string[]) => LocalFile {
  const playbookFolder = dirname(resolve(playbook));
  return (name, folders) => {
    const candidates = isAbsolute(name)
      ? [name]
      : [...folders, '.'].map((folder) => join(playbookFolder, folder, name));
    for (const path of candidates) {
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
  // Reject named pipes, because reading a pipe that has no writer would block forever.
  if (stats.isFIFO()) throw new Error(`${path} is a pipe`);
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
