/** Selects the code that a benchmark measures: this tree, or with `--release` an earlier release. */

import { relative, resolve } from 'node:path';
import { execa } from 'execa';
import type { RELEASED_COMMITS } from '../compatibility/released.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { SUBJECT_VARIABLE } from './subject-path.ts';

const ROOT = resolve(import.meta.dirname, '../..');

/** Call this before the benchmark's modules are loaded. */
export async function selectRelease(release: keyof typeof RELEASED_COMMITS): Promise<void> {
  process.env[SUBJECT_VARIABLE] = relative(ROOT, resolve(await buildReleasedLvsctl(release), '../..'));
}

export async function buildThisTree(): Promise<void> {
  await execa('node', ['bin/build.ts'], { cwd: ROOT, stdio: ['ignore', process.stderr, process.stderr] });
}
