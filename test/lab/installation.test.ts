/** Installs lvsctl as a user would, and runs a cluster with the installed program. */
// @module-tag manual
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { openLab } from '../../vm-lab/open-running-lab.ts';
import { installLvsctl, SYSTEM_PATH } from '../install-lvsctl.ts';
import { rebootAll } from './cluster-commands.ts';
import { TEST_LAB } from './lab-for-tests.ts';
import { fillIn } from './recipes/fill-in.ts';

const TIMEOUT_MS = 1_800_000;

const OPTIONS = { tags: ['root'], timeout: TIMEOUT_MS };

async function install(source, npmVersion) {
  const home = await mkdtemp(join(tmpdir(), 'lvsctl-install-'));
  onTestFinished(() => rm(home, { recursive: true, force: true }));
  const { program, output } = await installLvsctl(source, npmVersion, home);
  const installed = join(home, '.local/lib/node_modules/lvsctl');
  expect(output).not.toContain('EBADENGINE');
  expect(existsSync(join(installed, 'dist/native', process.arch === 'x64' ? 'arm64' : 'x64'))).toBe(false);
  expect(await readFile(join(installed, 'dist/THIRD-PARTY-NOTICES.txt'), 'utf8')).toMatch(/^ssh2 2\..*\n\nCopyright/m);

  // npm can lose its Node package during an installation from Git. The machine's own Node may be too old.
  if (source === 'git') {
    await rm(join(installed, 'node_modules'), { recursive: true, force: true });
    const { stdout: version } = await execa(program, ['--version'], {
      env: { PATH: SYSTEM_PATH },
      timeout: TIMEOUT_MS,
    });
    expect(version).toMatch(/^\d+\.\d+\.\d+$/);
  }

  const manual = await execa('man', ['lvsctl'], { env: { PATH: `${dirname(program)}:${SYSTEM_PATH}` } });
  expect(manual.stdout).toContain('--template');

  return { program, home };
}

it.each([
  ['git', 11],
  ['git', 12],
  ['tarball', 11],
])('lvsctl installs from a %s source with npm %i, and has a man page', OPTIONS, install);

it(
  'a tarball that npm 12 has built with the headers of a newer glibc serves, also after a reboot',
  OPTIONS,
  async () => {
    const { program, home } = await install('tarball', 12);
    const lvsctl = (...args: string[]) => execa(program, args, { cwd: home, stdin: 'ignore', timeout: TIMEOUT_MS });
    const name = ['--name', TEST_LAB];
    await lvsctl('lab', 'up', ...name);
    await lvsctl('init');
    await fillIn(home, getLabPaths(TEST_LAB).inventory);
    await lvsctl('apply', '--yes');
    const ask = async () =>
      (await lvsctl('lab', 'exec', ...name, 'client', '--', 'curl', '-sm3', 'http://10.77.1.100/')).stdout;
    expect(await ask()).toMatch(/^web[12]$/);
    await rebootAll(await openLab(TEST_LAB));
    await expect.poll(ask, { timeout: 90_000 }).toMatch(/^web[12]$/);
  },
);
