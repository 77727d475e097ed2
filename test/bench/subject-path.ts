/** Finds the files of the measured code (see subject.ts), also inside a virtual machine. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

/** The folder of the measured code, relative to the repository. */
export const SUBJECT_VARIABLE = 'LVSCTL_BENCH_SUBJECT';

/** @param earlierPath - where the file is in releases that lack `path` */
export function getSubjectPath(path: string, earlierPath?: string): string {
  const full = resolve(import.meta.dirname, '../..', process.env[SUBJECT_VARIABLE] ?? '.', path);
  return earlierPath === undefined || existsSync(full) ? full : getSubjectPath(earlierPath);
}

export function isEarlierRelease(): boolean {
  return Boolean(process.env[SUBJECT_VARIABLE]);
}

/** The variables that a program in a virtual machine needs. */
export function getSubjectEnvironment(): Record<string, string> {
  return { [SUBJECT_VARIABLE]: process.env[SUBJECT_VARIABLE] ?? '' };
}
