/** Runs the module `script` in a mount namespace whose folders have the option noexec. */
// @module-tag namespaces

import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runModule } from '../controller/playbook/run-module.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-noexec-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));
writeFileSync(join(FOLDER, 'bash'), '#! /usr/bin/env bash\n[[ $1 == "a b" ]] && echo "$1"\n');
writeFileSync(join(FOLDER, 'option'), '#!/bin/sh -e\necho "$1"; false; echo wrong\n');
writeFileSync(join(FOLDER, 'plain'), 'echo "$1"\n');
copyFileSync('/usr/bin/printf', join(FOLDER, 'compiled'));

function run(name: string, homeOptions: string) {
  const script = `for d in /tmp /var/tmp; do mount -t tmpfs -o noexec none $d; done; mount -t tmpfs -o ${homeOptions} none /mnt
HOME=/mnt TMPDIR= exec sh`;
  return runModule('script', { cmd: `${FOLDER}/${name} "a b"` }, { shell: ['unshare', '-rm', 'sh', '-c', script] });
}

it.each([
  ['bash', 'exec', 0],
  ['compiled', 'exec', 0],
  ['bash', 'noexec', 0],
  ['option', 'noexec', 1],
  ['plain', 'noexec', 0],
])('runs the program %s if the home folder has %s', (name, options, rc) => {
  expect(run(name, options)).toMatchObject({ rc, stdout: 'a b' });
});

it('says why a compiled program cannot run if all folders have noexec', () => {
  expect(run('compiled', 'noexec')).toMatchObject({ rc: 126, stderr: expect.stringContaining('set TMPDIR') });
});
