/**
 * Checks that lvsctl runs typical playbooks and inventories like ansible-playbook: same file contents, owners, modes
 * and recap counts. Each case has Ansible's result in ansible.json. Soak runs repeat the Ansible run, and write
 * ansible.json if it is missing.
 */
import { cpSync, existsSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, it } from 'vitest';
import { createLvsctlRunner } from './lvsctl-runner.ts';
import { type OverlayHost, startOverlayHost } from './overlay-host.ts';

const CASES = resolve(import.meta.dirname, 'ansible');
/** Paths where Ansible and lvsctl write their own working files. They are not compared. */
const IGNORED_PATHS = /^\/(?:root|tmp|run|usr)\/|^\/var\/(?:$|lib\/|log\/|cache\/|tmp\/)|^\/etc\/$/;
const ANSIBLE_TIMEOUT_MS = 600_000;

interface PlayResult {
  /** The PLAY RECAP counts of each host. */
  readonly counts: Readonly<Record<string, string>>;
  readonly files: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

let folder = '';
let hosts: readonly OverlayHost[] = [];

describe('an Ansible playbook', { tags: ['hosts'] }, () => {
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'lvsctl-ansible-'));
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  beforeEach(async () => {
    hosts = await Promise.all([startOverlayHost(), startOverlayHost()]);
  });
  afterEach(async () => void (await Promise.all(hosts.map((host) => host.stop()))));

  const cases = readdirSync(CASES).sort();

  it.runIf(inject('soak')).each(cases)(
    '%s gives the recorded result with ansible-playbook',
    { tags: ['ansible-playbook'] },
    async (name) => {
      const result = await runWithAnsible(name);
      const file = join(CASES, name, 'ansible.json');
      if (!existsSync(file)) writeFileSync(file, `${JSON.stringify(result, null, 2)}\n`);
      expect(result).toEqual(JSON.parse(readFileSync(file, 'utf8')));
    },
    ANSIBLE_TIMEOUT_MS,
  );

  it.each(cases)('%s gives the recorded result with lvsctl', async (name) => {
    const { at, inventory } = copyCase(name);
    // Merge the inventories into one folder. Files that end in .ini are ignored in an inventory folder, so drop that
    // suffix.
    const inventoryFolder = join(at, 'whole');
    for (const part of ['reached.yml', inventory, 'group_vars', 'host_vars'])
      if (existsSync(join(at, part)))
        cpSync(join(at, part), join(inventoryFolder, part.replace('.ini', '')), { recursive: true });
    const { stdout, stderr } = await createLvsctlRunner(at)('play', 'play.yml', '-i', 'whole');
    const expected = JSON.parse(readFileSync(join(CASES, name, 'ansible.json'), 'utf8'));
    expect({ counts: parseRecapCounts(stdout), files: getChangedFiles() }, stdout + stderr).toEqual(expected);
  });
});

async function runWithAnsible(name: string): Promise<PlayResult> {
  const { at, inventory } = copyCase(name);
  const { all } = await execa('ansible-playbook', ['-i', 'reached.yml', '-i', inventory, 'play.yml'], {
    cwd: at,
    reject: false,
    all: true,
    env: { ANSIBLE_PIPELINING: 'True', ANSIBLE_NOCOLOR: 'True', LC_ALL: 'C.UTF-8' },
  });
  const counts = parseRecapCounts(all);
  expect(Object.keys(counts), all).toEqual(['h1', 'h2']);
  return { counts, files: getChangedFiles() };
}

/** Copies a case to a temporary folder, and adds an inventory with the SSH settings of the test hosts. */
function copyCase(name: string): { readonly at: string; readonly inventory: string } {
  const at = mkdtempSync(join(folder, name));
  cpSync(join(CASES, name), at, { recursive: true });
  const connections = hosts.map(({ sshd }, index) => [`h${index + 1}`, getConnectionVars(sshd)] as const);
  writeFileSync(join(at, 'reached.yml'), JSON.stringify({ all: { hosts: Object.fromEntries(connections) } }));
  const [inventory = ''] = globSync(['hosts', 'hosts.*', 'inventory.*'], { cwd: at });
  return { at, inventory };
}

function getConnectionVars({ port, folder: keys }: OverlayHost['sshd']) {
  return {
    ansible_host: '127.0.0.1',
    ansible_port: port,
    ansible_user: 'root',
    ansible_python_interpreter: '/usr/bin/python3',
    ansible_ssh_private_key_file: `${keys}/id`,
    ansible_ssh_common_args: `-o UserKnownHostsFile=${keys}/known_hosts`,
  };
}

function getChangedFiles(): PlayResult['files'] {
  return Object.fromEntries(
    hosts.map((host, index) => [
      `h${index + 1}`,
      Object.fromEntries(
        [...host.listChanges()].filter(([path]) => !IGNORED_PATHS.test(path)).sort(([a], [b]) => (a < b ? -1 : 1)),
      ),
    ]),
  );
}

/** Omits the `ok` count: Ansible always gathers facts, but lvsctl gathers them only if the playbook uses them. */
function parseRecapCounts(output: string): Record<string, string> {
  const lines = output.matchAll(/^(h\d)\s+: ok=\d+\s+(changed=.*?ignored=\d+)/gm);
  return Object.fromEntries([...lines].map(([, host = '', counts = '']) => [host, counts.split(/\s+/).join(' ')]));
}
