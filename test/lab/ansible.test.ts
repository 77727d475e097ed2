/**
 * Runs playbooks on two lab machines through sudo, once with ansible-playbook and once with lvsctl, from the same
 * initial state. They cover files, systemd and a web server. test/scenarios/ansible.test.ts compares the others.
 */
// @module-tag ansible-playbook
import { cpSync, existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import { getAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { LOGIN_USER } from '../../vm-lab/ssh.ts';
import { startBuiltLvsctl } from '../scenarios/lvsctl-process.ts';
import { sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const CASES = [
  ['files', resolve(import.meta.dirname, '../scenarios/ansible/files')],
  ['services', resolve(import.meta.dirname, 'ansible')],
];
/** The machines that the playbooks know as h1 and h2. */
const MACHINES = ['web1', 'web2'] as const;

/** The paths that the playbooks write to. The tests in test/scenarios check that they write nowhere else. */
const WRITTEN_PATHS = `/etc/demo* /etc/proxy /etc/issue.net /opt/demo* /var/demo* /srv/demo /srv/app /srv/releases /srv/shared \
/etc/systemd/system/demo* /etc/systemd/system/*.wants/demo*`;
const RESET_SCRIPT = `[ ! -e /etc/systemd/system/demo.service ] || systemctl stop demo
rm -rf ${WRITTEN_PATHS}; echo Debian >/etc/issue.net`;
const LIST_FILES_SCRIPT = `find ${WRITTEN_PATHS} -printf '%p %y %m %U:%G %n %l\\n' 2>/dev/null | sort
find ${WRITTEN_PATHS} -type f -exec sha256sum {} + 2>/dev/null | sort -k 2`;

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-ansible-'));
const runOnBoth = (text: string) => Promise.all(MACHINES.map((machine) => sh(lab(), machine, text)));

afterAll(async () => {
  rmSync(folder, { recursive: true, force: true });
  await runOnBoth(RESET_SCRIPT);
});

/**
 * Creates a folder with the inventory of a case and the connection variables for its hosts. The .ini suffix is removed,
 * because Ansible ignores such files in an inventory folder.
 */
function createInventory(source: string): string {
  const inventoryFolder = mkdtempSync(join(folder, 'inventory-'));
  for (const part of [...globSync(['hosts', 'hosts.*', 'inventory.*'], { cwd: source }), 'group_vars', 'host_vars'])
    if (existsSync(join(source, part)))
      cpSync(join(source, part), join(inventoryFolder, part.replace('.ini', '')), { recursive: true });
  const { key, proxy, knownHosts } = lab().paths;
  const vars = {
    ansible_user: LOGIN_USER,
    ansible_become: true,
    ansible_private_key_file: key,
    ansible_ssh_common_args: `-o ProxyCommand="${proxy} %h %p" -o UserKnownHostsFile=${knownHosts}`,
    ansible_python_interpreter: '/usr/bin/python3',
  };
  const hosts = MACHINES.map((machine, index) => [`h${index + 1}`, { ansible_host: getAddress(machine, 'mgmt') }]);
  writeFileSync(
    join(inventoryFolder, 'reached.yml'),
    JSON.stringify({ all: { hosts: Object.fromEntries(hosts), vars } }),
  );
  return inventoryFolder;
}

/**
 * Resets the hosts, runs a playbook, and returns the resulting files and the PLAY RECAP counts. `ok` is left out,
 * because Ansible always gathers facts, while lvsctl does so only if the playbook uses them.
 */
async function captureOutcome(
  run: () => PromiseLike<{ exitCode?: number | undefined; stdout: string; stderr: string }>,
) {
  const before = await runOnBoth(`${RESET_SCRIPT}\n${LIST_FILES_SCRIPT}`);
  const { exitCode, stdout, stderr } = await run();
  expect(exitCode, stdout + stderr).toBe(0);
  const files = await runOnBoth(LIST_FILES_SCRIPT);
  expect(files).not.toEqual(before);
  const lines = stdout.matchAll(/^(h\d)\s+: ok=\d+\s+(changed=.*?ignored=\d+)/gm);
  const counts = [...lines].map(([, host, rest]) => `${host} ${rest}`.replaceAll(/\s+/g, ' ')).sort();
  expect(counts).toHaveLength(MACHINES.length);
  return { files, counts };
}

describe('lvsctl has the same effect as ansible-playbook', { timeout: 900_000 }, () => {
  it.each(CASES)('%s', async (_name, source) => {
    const args = [join(source, 'play.yml'), '-i', createInventory(source)];
    const env = {
      ANSIBLE_PIPELINING: 'True',
      ANSIBLE_NOCOLOR: 'True',
      ANSIBLE_TIMEOUT: '60',
      LC_ALL: 'C.UTF-8',
      ANSIBLE_SSH_CONTROL_PATH_DIR: folder,
    };
    const lvsctlOutcome = await captureOutcome(() => startBuiltLvsctl(['play', ...args], { NO_COLOR: '1' }).ended);
    expect(lvsctlOutcome).toEqual(await captureOutcome(() => execa('ansible-playbook', args, { reject: false, env })));
  });
});
