/** Builds a release from this repository's history, so that tests can upgrade from the real thing. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { withFileLock } from '../../vm-lab/file-lock.ts';
import { withMachineNetwork } from '../sandbox/sandbox.ts';
import { RELEASED_COMMITS } from './released.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const BUILD_TIMEOUT_MS = 300_000;

/** Returns the path of the release's `lvsctl`, built with its own Node.js and libraries. The build is kept in .cache. */
export async function buildReleasedLvsctl(release: keyof typeof RELEASED_COMMITS = '0.1.0') {
  const commit = RELEASED_COMMITS[release];
  const folder = join(ROOT, '.cache', `release-${commit}`);
  await mkdir(join(ROOT, '.cache'), { recursive: true });
  // Two labs can need the same release at once.
  await withFileLock(`${folder}.lock`, async () => {
    if (existsSync(folder)) return;
    const temporary = await mkdtemp(`${folder}-`);
    try {
      await extractRelease(commit, temporary);
      const options = { cwd: temporary, timeout: BUILD_TIMEOUT_MS };
      const install = ['ci', '--prefix', temporary, '--include=dev', '--ignore-scripts', '--no-audit'];
      await execa(...withMachineNetwork('npm', install), options);
      await execa(join(temporary, `node_modules/node-linux-${process.arch}/bin/node`), ['bin/build.ts'], options);
      await rename(temporary, folder);
    } finally {
      await rm(temporary, { recursive: true, force: true });
    }
  });
  return join(folder, 'bin/lvsctl');
}

async function extractRelease(commit: string, folder: string) {
  const archive = join(folder, 'source.tar');
  const paths = ['bin', 'src', 'vm-lab', 'package.json', 'package-lock.json', 'tsconfig.json'];
  const { failed, stderr } = await execa('git', ['archive', '-o', archive, commit, ...paths], {
    cwd: ROOT,
    reject: false,
  });
  if (failed) throw new Error(`cannot read commit ${commit}: ${stderr}. Run: git fetch --unshallow`);
  await execa('tar', ['-xf', archive], { cwd: folder });
}
