/** Tests the live per-host progress of `lvsctl play` in a real terminal. Both hosts are one local sshd. */
// @module-tag root
// @module-tag sshd
// @module-tag tmux

import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { readRuns } from '../../src/controller/output/command-progress-log.ts';
import { getLatestHostActivity } from '../../src/controller/tui/data/command-progress-per-host.ts';
import { type Sshd, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { ROOT } from './lvsctl-runner.ts';
import { Terminal } from './terminal.ts';

const POLL_OPTIONS = { timeout: 60_000 };

let sshd: Sshd;
const terminal = new Terminal();

beforeAll(async () => {
  sshd = await startSshd();
  await terminal.open({ columns: 90, rows: 24 });
});
afterAll(() => Promise.all([sshd?.stop(), terminal.close()]));

const file = (name: string): string => join(terminal.folder, name);
const expectScreen = (pattern: RegExp) => expect.poll(() => terminal.screen(), POLL_OPTIONS).toMatch(pattern);

/**
 * Writes a playbook with these tasks and an inventory.
 * @returns the shell command that runs it on web1 and web2
 */
function preparePlay(tasks: string): string {
  const common = `-o UserKnownHostsFile=${sshd.folder}/known_hosts -o StrictHostKeyChecking=yes`;
  const login = `ansible_host: 127.0.0.1, ansible_port: ${sshd.port}, ansible_user: ${userInfo().username}, ansible_private_key_file: ${sshd.folder}/id`;
  const host = (name: string) => `    ${name}: { ${login}, ansible_ssh_common_args: '${common}' }\n`;
  writeFileSync(file('hosts.yaml'), `all:\n  hosts:\n${host('web1')}${host('web2')}`);
  writeFileSync(file('play.yaml'), `- hosts: all\n  gather_facts: false\n  tasks:\n${tasks}`);
  return `clear; ${resolve(ROOT, 'bin/lvsctl')} play ${file('play.yaml')} -i ${file('hosts.yaml')}; echo exited with $?`;
}

it('shows the current task of each busy host until the recap, and stops on Ctrl-C', async () => {
  const wait = `until [ -e ${file('go')} ]; do sleep 0.1; done`;
  const tasks = `    - { name: Greet, shell: echo hello }\n    - { name: Wait for it, shell: '${wait}' }\n`;
  const play = preparePlay(tasks);

  await terminal.run(play);
  await expectScreen(
    /TASK \[Wait for it\] \*+\n {2}web[12] {2}▶ busy {2}\d+s {2}Wait for it\n {2}web[12] {2}▶ busy {2}\d+s {2}Wait for it$/,
  );
  await terminal.press('C-c');
  await expectScreen(/stopping after the current tasks/);
  writeFileSync(file('go'), '');
  await expectScreen(/exited with 130\nready>$/);
  expect(await terminal.screen()).toContain('stopping after the current tasks');
  expect(await terminal.screen()).not.toContain('busy');

  await terminal.run(play);
  await expectScreen(/PLAY RECAP[\s\S]*exited with 0\nready>$/);
  expect(await terminal.screen()).not.toContain('busy');
});

it('keeps showing a slow host after another fails, and records each result for lvsctl top', async () => {
  const work = `test {{ inventory_hostname }} = web2 && until [ -e ${file('on')} ]; do sleep 0.1; done`;
  await terminal.run(preparePlay(`    - { name: Work, shell: '${work}' }\n`));
  try {
    await expectScreen(/fatal: \[web1\].*\n {2}web2 {2}▶ busy +\d+s {2}Work$/);
  } finally {
    writeFileSync(file('on'), '');
  }
  await expectScreen(/exited with [1-9]\nready>$/);
  vi.stubEnv('XDG_STATE_HOME', terminal.folder);
  const results = getLatestHostActivity(readRuns()[0]?.events ?? []).map(
    ({ host, finish, what }) => `${host} ${finish} ${what}`,
  );
  expect(results.toSorted()).toEqual([expect.stringMatching(/^web1 bad Work: /), 'web2 changed ok=1 changed=1']);
});
