/** Tests how the patch playbooks read `reboot`, and find a kernel that is newer than the running one. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';

import { play } from './local-hosts.ts';

const read = (name) => parse(readFileSync(resolve(import.meta.dirname, `../../../playbooks/${name}.yaml`), 'utf8'));
const SCRIPT = read('tasks/patch').find(({ name }) => name === 'look for a newer kernel').shell;

function findNewerKernel(running: string, images: readonly string[], isInstalledAfterBoot = false, env = {}) {
  const root = mkdtempSync(join(tmpdir(), 'lvsctl-kernels-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const files = images.map((name) => (name.endsWith('/') ? `lib/modules/${name}vmlinuz` : `boot/vmlinuz-${name}`));
  for (const path of [...files, 'proc/stat']) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `btime ${isInstalledAfterBoot ? 1 : 9_999_999_999}\n`);
  }
  const script = SCRIPT.replaceAll(/\/(boot|lib|proc)\//g, `${root}$&`);
  return execFileSync('sh', ['-c', `uname() { echo ${running}; }\n${script}`], {
    encoding: 'utf8',
    env: { ...process.env, ...env },
  }).trim();
}

it.each([
  ['6.1.0-9-amd64', ['6.1.0-9-amd64', '6.1.0-10-amd64'], '6.1.0-10-amd64'],
  ['6.1.0-10-amd64', ['6.1.0-9-amd64', '6.1.0-10-amd64', '6.1.0-10-rt-amd64'], ''],
  ['6.1.0-37-amd64', ['6.1.0-37-amd64', '6.12.43+deb13-amd64'], '6.12.43+deb13-amd64'],
  ['6.8.0-99-generic', ['6.8.0-100-generic'], '6.8.0-100-generic'],
  ['5.14.0-427.el9.x86_64', ['0-rescue-4f2a', '5.14.0-427.13.1.el9_4.x86_64/'], '5.14.0-427.13.1.el9_4.x86_64'],
  ['5.14.0-503.el9.x86_64', ['0-rescue-4f2a', '5.14.0-427.13.1.el9_4.x86_64/', '5.14.0-503.el9.x86_64'], ''],
  ['6.6.1-0-lts', ['lts'], ''],
  ['6.1.0-9-amd64', [], ''],
])('with %s running and %j installed, the newer kernel is %j', (running, images, newer) => {
  expect(findNewerKernel(running, images)).toBe(newer);
});

it.each([
  ['6.1.0-9-amd64', '6.1.0-9-amd64', '6.1.0-9-amd64'],
  ['6.6.1-0-lts', 'lts', 'lts'],
  ['6.1.0-9-amd64', '6.1.0-8-amd64', ''],
])('with %s running and %s written after the boot, the newer kernel is %j', (running, image, newer) => {
  expect(findNewerKernel(running, [image], true)).toBe(newer);
});

it('compares only the versions after a reboot', () => {
  const find = (image) => findNewerKernel('6.1.0-9-amd64', [image], true, { LVS_REBOOTED: '1' });
  expect([find('6.1.0-9-amd64'), find('6.1.0-10-amd64')]).toEqual(['', '6.1.0-10-amd64']);
});

it.each(['rolling-maintenance', 'failover-and-patch-directors'])(
  '%s refuses only an unclear `reboot`',
  async (name) => {
    const playbook = JSON.stringify([{ hosts: 'all', tasks: read(name)[0].tasks.slice(0, 1) }]);
    const values = {
      ok: ['needed', 'always', 'never', 'no', 'False', '0', '', false, null],
      failed: ['yes', true, 'Always', 'neded'],
    };
    for (const [status, own] of Object.entries(values))
      for (const reboot of own)
        expect((await play(playbook, { extraVars: { reboot } })).results, String(reboot)).toEqual([
          `check the variables web1 ${status}`,
        ]);
  },
);
