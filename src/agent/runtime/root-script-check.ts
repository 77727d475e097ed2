/**
 * Checks that only root can modify a program before it is run as root. The check covers the file, every parent folder
 * and every symlink target. For a program that is found by name, it also covers the folders that come earlier in the
 * PATH, because a program of the same name could be put there.
 */
import { lstatSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { listCandidatePaths } from '../../model/command-environment.ts';
import { type ExecutedFile, listExecutedFiles } from '../../model/config/command-executable-paths.ts';

/** The maximum number of symlinks that the kernel follows in one path lookup (path_resolution(7)). */
const MAX_SYMLINKS = 40;
const GROUP_OR_OTHER_WRITE = 0o022;
const ANY_EXECUTE = 0o111;
const STICKY = 0o1000;

/**
 * Checks that only root can modify the files that a command executes.
 * @returns why the command must not run as root, or undefined if it is safe
 */
export function findRootScriptProblem(command: readonly string[]): string | undefined {
  return listExecutedFiles(command)
    .map(findFileProblem)
    .find((problem) => problem !== undefined);
}

function findFileProblem({ file, isRequired }: ExecutedFile): string | undefined {
  const isSearched = !file.startsWith('/');
  for (const path of listCandidatePaths(file)) {
    try {
      const writablePath = findWritableComponent(path);
      if (writablePath !== undefined)
        return `refusing to run ${file} as root: ${writablePath} can be modified by a non-root user`;
      if (isExecutableFile(statSync(path))) return undefined;
    } catch (error) {
      const isMissing = ['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes((error as NodeJS.ErrnoException).code ?? '');
      if (!isMissing || (isRequired && !isSearched)) return `${file} could not be started: ${(error as Error).message}`;
    }
  }
  return undefined;
}

function isExecutableFile(stats: Stats): boolean {
  return stats.isFile() && (stats.mode & ANY_EXECUTE) !== 0;
}

/**
 * Resolves the path one component at a time, as the kernel does, and returns the first component that a non-root user
 * can modify.
 * @throws the lstat(2) error if a component does not exist
 */
function findWritableComponent(program: string): string | undefined {
  if (!isSafe('/', false)) return '/';
  const remaining = program.split('/').filter((part) => part !== '' && part !== '.');
  let links = 0;
  for (let current = '/', part = remaining.shift(); part !== undefined; part = remaining.shift()) {
    if (part === '..') {
      current = dirname(current);
      continue;
    }
    const path = join(current, part);
    // A sticky folder protects only the entries that exist.
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined && !isSafe(current, true)) return current;
    if (!isSafe(path, remaining.length === 0)) return path;
    if (!lstatSync(path).isSymbolicLink()) {
      current = path;
      continue;
    }
    if (++links > MAX_SYMLINKS) throw new Error(`too many symbolic links in ${program}`);
    const target = readlinkSync(path);
    if (target.startsWith('/')) current = '/';
    remaining.unshift(...target.split('/').filter((candidate) => candidate !== '' && candidate !== '.'));
  }
  return undefined;
}

/**
 * Returns whether only root can modify a path component. A sticky folder is safe even if others can write to it,
 * because they cannot replace root's files there. For a symlink only the owner matters, because its mode is ignored.
 */
function isSafe(path: string, isProgram: boolean): boolean {
  const stats: Stats = lstatSync(path);
  if (stats.uid !== 0) return false;
  if (stats.isSymbolicLink() || (stats.mode & GROUP_OR_OTHER_WRITE) === 0) return true;
  return !isProgram && stats.isDirectory() && (stats.mode & STICKY) !== 0;
}
