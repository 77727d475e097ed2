import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { resolveInventoryHosts } from '../../../src/controller/inventory/resolve-hosts.ts';
import { readInventory } from '../../../src/controller/load/load-inventory.ts';
import { expectSameAsAnsible } from '../inventory/ansible-golden.ts';
import { writeFiles } from '../inventory/write-files.ts';

const GOLDEN = resolve(import.meta.dirname, '../inventory/golden');
const EMPTY = mkdtempSync(join(tmpdir(), 'lvsctl-'));
afterAll(() => rmSync(EMPTY, { recursive: true }));

async function read(sources: readonly string[], playbook = '/nowhere/play.yml') {
  const inventory = await readInventory(sources, {}, { file: playbook, extraVars: { from_cli: 'cli' } });
  if (inventory === null) throw new Error('no inventory');
  return inventory;
}

it('reads an inventory folder with group_vars and host_vars like Ansible 2.14', async () => {
  expectSameAsAnsible(await read([resolve(GOLDEN, 'estate')]), resolve(GOLDEN, 'estate.json'));
});

it('reads the .ini files of a folder, as Ansible does from 2.19', async () => {
  const folder = writeFiles(EMPTY, { 'lb.yml': 'lb: { hosts: { lb1: } }', 'web.ini': '[web]\nweb1' });
  expect((await read([folder])).hosts.map(({ name }) => name)).toEqual(['lb1', 'web1']);
  rmSync(folder, { recursive: true });
});

it('lets variables next to the playbook override those next to the inventory', async () => {
  const inventory = await read([resolve(GOLDEN, 'hosts.ini')], resolve(GOLDEN, 'estate/play.yml'));
  const [web] = inventory.hosts.filter(({ name }) => name === 'web01.example.com');
  expect(web?.vars).toMatchObject({ who: 'group_vars/all', b: 'web/20', weight: 10 });
});

it('accepts a comma-separated host list instead of a file', async () => {
  expect((await read(['web1,web2:2222,'])).hosts.map(({ name, groups, vars }) => ({ name, groups, vars }))).toEqual([
    { name: 'web1', groups: ['all', 'ungrouped'], vars: {} },
    { name: 'web2', groups: ['all', 'ungrouped'], vars: { ansible_port: 2222 } },
  ]);
});

it.each([
  ['/nowhere/hosts', /^cannot read the inventory \/nowhere\/hosts: no such file or directory$/],
  [EMPTY, /^cannot read the inventory .*: the folder contains no inventory file/],
])('rejects %s with a one-line message', async (path, message) => {
  await expect(read([path])).rejects.toMatchObject({ code: 5, message: expect.stringMatching(message) });
});

describe('connection variables', () => {
  const ROOT = mkdtempSync(join(tmpdir(), 'lvsctl-'));
  afterAll(() => rmSync(ROOT, { recursive: true }));
  afterEach(() => vi.unstubAllEnvs());

  async function resolveWeb1(vars: string, files: Readonly<Record<string, string>> = {}) {
    const hosts = '[web]\nweb1.example.com\n[jump]\ngate ansible_host="10.0.0.{{ 3 + 4 }}"\n';
    const folder = writeFiles(ROOT, { hosts, 'group_vars/web.yml': vars, 'secret.txt': 'from-file\n', ...files });
    const inventory = await read([join(folder, 'hosts')], join(folder, 'play.yml'));
    return { ...resolveInventoryHosts(inventory, ['web1.example.com'])[0], folder };
  }

  it.each([
    ['{ ssh_port: 2222, ansible_port: "{{ ssh_port }}" }', { port: 2222 }],
    ['{ a: "{{ b }}", b: 2200, ansible_port: "{{ a | int + 1 }}" }', { port: 2201 }],
    ['ansible_user: "{{ deploy_user | default(\'ops\') }}"', { user: 'ops' }],
    ['ansible_user: "{{ deploy_user | default(omit) }}"', { user: null }],
    ['ansible_user: "{{ from_cli }}"', { user: 'cli' }],
    ['ansible_user: "{% if \'web\' in group_names %}www{% endif %}"', { user: 'www' }],
    ["ansible_user: \"{{ lookup('env', 'DEPLOY_USER') }}\"", { user: 'from-env' }],
    ["ansible_password: \"{{ lookup('file', 'secret.txt') }}\"", { password: 'from-file' }],
    ['ansible_password: !unsafe "a{{b{#"', { password: 'a{{b{#' }],
    ['{ net: { ip: [10.0.0.5] }, ansible_host: "{{ net.ip[0] }}" }', { address: '10.0.0.5' }],
    ['ansible_host: "{{ inventory_hostname_short }}.mgmt"', { address: 'web1.mgmt' }],
    ['ansible_ssh_common_args: "-J {{ hostvars[groups.jump[0]].ansible_host }}"', { jump: '10.0.0.7' }],
    [
      '{ x: true, ansible_become: "{{ x }}", ansible_connection: "{{ \'local\' }}" }',
      { become: 'sudo', transport: 'local' },
    ],
    ['{ unused: "{{ lookup(\'pipe\', \'x\') }}", secret: !vault x, ansible_become_password: "{{ secret }}" }', {}],
  ])('expands %s', async (vars, expected) => {
    vi.stubEnv('DEPLOY_USER', 'from-env');
    expect(await resolveWeb1(vars)).toMatchObject({ ...expected, unusable: null });
  });

  it('knows the folder of the inventory', async () => {
    const { identity, folder } = await resolveWeb1('ansible_private_key_file: "{{ inventory_dir }}/key"');
    expect(identity).toBe(`${folder}/key`);
  });

  it('evaluates the password for sudo only when it is needed', async () => {
    const { becomePassword } = await resolveWeb1("ansible_become_password: \"{{ lookup('env', 'SUDO_PASSWORD') }}\"");
    vi.stubEnv('SUDO_PASSWORD', 'late');
    expect(typeof becomePassword === 'function' && becomePassword()).toBe('late');
  });

  it.each([
    ['ansible_host: "a.{{ domain }}"', /web\.yml:1:15: ansible_host: 'domain' is not defined/],
    ['ansible_user: "{{ ansible_user }}"', /'ansible_user' refers to itself/],
    ['ansible_password: "{{ vault_password }}"', /'vault_password' is not defined/],
    ['ansible_password: "a{{hunter2}}"', /the template cannot be evaluated; .* tag it with !unsafe/],
    ['ansible_password: "{% hunter2"', /the template cannot be evaluated/],
    ['{ key: hunter2, ansible_port: "{{ key }}" }', /ansible_port: the value is not supported/],
    ['ansible_password=hunter2', /web\.yml:1:1: text is not a valid variables file/],
    ['ansible_port: [1', /web\.yml:1:\d+: /],
  ])('gives the position of %s, but no password', async (vars, cause) => {
    const { unusable } = await resolveWeb1(vars);
    expect(unusable).toMatch(cause);
    expect(unusable).not.toContain('hunter2');
  });

  it('does not read the variable files of other hosts', async () => {
    const files = { 'group_vars/jump.yml': '$ANSIBLE_VAULT;1.1;AES256\n3030\n', 'host_vars/gate.yml': 'a: [\0' };
    expect(await resolveWeb1('ansible_port: 5', files)).toMatchObject({ port: 5, unusable: null });
  });
});
