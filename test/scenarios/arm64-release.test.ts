/** Builds the arm64 agent release on this machine, with a Node binary from the registry, and runs it under qemu-user. */
// @module-tag hosts

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it, vi } from 'vitest';
import { UNPACK_SCRIPT } from '../../src/controller/host/operations/release-archive.ts';
import { buildRelease, packRelease } from '../../src/controller/release/build-agent-release.ts';
import { writeFiles } from '../controller/inventory/write-files.ts';
import { withMachineNetwork } from '../sandbox/sandbox.ts';
import { unpackPackages } from '../unpack-packages.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-arm64-'));
afterAll(() => rmSync(folder, { recursive: true }));

it.runIf(process.arch === 'x64')('the arm64 release starts and loads its addon', { timeout: 900_000 }, async () => {
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
  // lvsctl starts npm itself, so this one takes its place in PATH.
  const npm = withMachineNetwork('npm', ['"$@"']).flat().join(' ');
  const bin = writeFiles(folder, { npm: `#!/bin/sh\nPATH=\${PATH#*:} exec ${npm}\n` });
  vi.stubEnv('PATH', `${bin}:${process.env['PATH']}`);
  const archive = await packRelease(await buildRelease('arm64'), true);
  await execa('sh', ['-c', UNPACK_SCRIPT, archive.path, folder]);
  await execa('sha256sum', ['-c', '--quiet', 'manifest'], { cwd: folder });
  const packages = await unpackPackages(['qemu-user', 'libstdc++6-arm64-cross', 'libatomic1-arm64-cross']);
  const emulate = (...argv: string[]) =>
    execa(
      'qemu-aarch64',
      ['-L', '/usr/aarch64-linux-gnu', '-E', `LD_LIBRARY_PATH=${packages}/usr/aarch64-linux-gnu/lib`, ...argv],
      {
        cwd: folder,
        env: {
          PATH: `${packages}/usr/bin:${process.env['PATH']}`,
          LD_LIBRARY_PATH: `${packages}/usr/lib/x86_64-linux-gnu`,
        },
        reject: false,
        all: true,
      },
    );
  const addon = await emulate('./node', '-p', "process.arch + ' ' + require('./rawio.node').ifIndex('lo')");
  expect(addon.all).toBe('arm64 1');
  expect((await emulate('./node', 'agent.mjs', 'ctl', '--help')).all).toContain('lvs-agent ctl');
  expect((await emulate('./stdio', join(folder, 'no.sock'))).all).toContain('No such file or directory');
});
