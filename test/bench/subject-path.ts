/** Finds the files of the measured code (see subject.ts), also inside a virtual machine. */
import { resolve } from 'node:path';

/** The folder of the measured code, relative to the repository. */
export const SUBJECT_VARIABLE = 'LVSCTL_BENCH_SUBJECT';

export function getSubjectPath(path: string): string {
  return resolve(import.meta.dirname, '../..', process.env[SUBJECT_VARIABLE] ?? '.', path);
}

export function isEarlierRelease(): boolean {
  return Boolean(process.env[SUBJECT_VARIABLE]);
}

/** The variables that a program in a virtual machine needs. */
export function getSubjectEnvironment(): Record<string, string> {
  return { [SUBJECT_VARIABLE]: process.env[SUBJECT_VARIABLE] ?? '' };
}
