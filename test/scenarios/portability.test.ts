/** Tests the two guards against a program that a director cannot run: in the build, and before a release is activated. */
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import { listUnportableNeeds } from '../../bin/portability.ts';
import { buildStartTest } from '../../src/controller/host/operations/agent-release.ts';
import { buildRelease } from '../../src/controller/release/build-agent-release.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-portability-'));
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  ['an old function', 'getpid', [], []],
  ['a newer function', 'gettid', [], ['gettid@GLIBC_2.30']],
  ['a newer function in an addon', 'gettid', ['-shared', '-fPIC'], ['gettid@GLIBC_2.30']],
  ['another library', 'getpid', ['-Wl,--no-as-needed', '-lm'], ['libm.so.6']],
  ['another loader', 'getpid', ['-Wl,--dynamic-linker=/opt/ld.so'], ['/opt/ld.so']],
])('the build lists what a director lacks for %s', async (_what, name, flags, needs) => {
  const input = `int ${name}(void); void _start(void) { ${name}(); }`;
  await execa('cc', ['-nostartfiles', '-o', join(folder, 'program'), '-xc', '-', ...flags], { input });
  expect(await listUnportableNeeds(join(folder, 'program'))).toEqual(needs);
});

describe('the start test of a release', () => {
  async function testRelease(damaged?: string, from?: RegExp, to?: string) {
    const release = mkdtempSync(join(folder, 'release-'));
    for (const { name, path } of (await buildRelease(process.arch)).files)
      if (path !== null) (name === 'node' ? symlinkSync : copyFileSync)(path, join(release, name));
    if (damaged !== undefined) {
      const path = join(release, damaged);
      writeFileSync(path, readFileSync(path, 'latin1').replace(from, to), 'latin1');
    }
    const [program, ...args] = buildStartTest(release).argv;
    const { exitCode, stderr } = await execa(program, args, { reject: false });
    return { exitCode, stderr, isKept: existsSync(release) };
  }

  it('passes for this build', async () => {
    expect(await testRelease()).toEqual({ exitCode: 0, stderr: '', isKept: true });
  });

  it.each([
    ...['twin', 'stdio', 'lvs-run', 'rawio.node'].map((name) => [name, /GLIBC_2/, 'GLIBC_9', 'version `GLIBC_9']),
    // This function is called only when the VRRP process starts.
    ['twin', /execvp/, 'execXX', 'undefined symbol: execXX'],
    ...['vrrp.mjs', 'agent.mjs'].map((name) => [name, /$/, '(', 'SyntaxError']),
  ])('removes a release whose %s cannot run, and gives the cause', async (name, from, to, cause) => {
    const result = await testRelease(name, from, to);
    expect(result).toEqual({ exitCode: 1, stderr: expect.stringContaining(cause), isKept: false });
    expect(result.stderr).toContain(name);
  });
});
