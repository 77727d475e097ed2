/**
 * What root runs, nobody else may be able to change: neither the program, nor a folder on the way to it, nor where a link on the
 * way leads. Of an interpreter this goes for its script, too.
 */
import { lstatSync, readlinkSync, type Stats } from 'node:fs';
import { dirname, join } from 'node:path';
import { listExecutedFiles } from '../../model/config/executed-files.ts';

/** Of links on one way; the kernel follows as many (path_resolution(7)). */
const MAX_SYMLINKS = 40;
const GROUP_OR_OTHER_WRITE = 0o022;
const STICKY = 0o1000;

/** @returns why the command is not run as root, one sentence, or undefined */
export function findRootScriptProblem(command: readonly string[]): string | undefined {
  return listExecutedFiles(command)
    .map(findFileProblem)
    .find((problem) => problem !== undefined);
}

function findFileProblem(program: string): string | undefined {
  try {
    const writablePath = findWritableComponent(program);
    return writablePath === undefined
      ? undefined
      : `${program} is not run as root: others than root can change ${writablePath}`;
  } catch (error) {
    return `${program} could not be started: ${(error as Error).message}`;
  }
}

/** The way as the kernel goes it, link by link. @throws what lstat(2) says of what is not there */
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
    if (!isSafe(path, remaining.length === 0)) return path;
    if (!lstatSync(path).isSymbolicLink()) {
      current = path;
      continue;
    }
    if (++links > MAX_SYMLINKS) throw new Error(`${program} leads through too many links`);
    const target = readlinkSync(path);
    if (target.startsWith('/')) current = '/';
    remaining.unshift(...target.split('/').filter((candidate) => candidate !== '' && candidate !== '.'));
  }
  return undefined;
}

/** In a sticky folder others may not replace what is root's; of a link only the owner counts, its mode says nothing. */
function isSafe(path: string, isProgram: boolean): boolean {
  const stats: Stats = lstatSync(path);
  if (stats.uid !== 0) return false;
  if (stats.isSymbolicLink() || (stats.mode & GROUP_OR_OTHER_WRITE) === 0) return true;
  return !isProgram && stats.isDirectory() && (stats.mode & STICKY) !== 0;
}
