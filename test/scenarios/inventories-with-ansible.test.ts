/** Compares merged inventories with the real `ansible-inventory --list`, and reads vaults and dynamic inventories. */
// @module-tag ansible-playbook
// @module-tag hosts

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readInventory } from '../../src/controller/load/load-inventory.ts';
import { expectSameAsAnsible } from '../controller/inventory/ansible-golden.ts';
import { writeFiles } from '../controller/inventory/write-files.ts';
import { LVSCTL } from './lvsctl-process.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'lvsctl-inventories-'));
afterAll(() => rmSync(ROOT, { recursive: true }));

const run = (cwd: string, program: string, args: readonly string[], env: Record<string, string> = {}) =>
  execa(program, args, {
    cwd,
    reject: false,
    stdin: 'ignore',
    env: { LC_ALL: 'C.UTF-8', XDG_STATE_HOME: ROOT, ...env },
  });

const script = (listing: unknown): string => `#!/bin/sh\ncat <<'END'\n${JSON.stringify(listing)}\nEND\n`;
const CLOUD = script({
  web: { hosts: ['web9', 'web1'], vars: { a: 'cloud', b: 'cloud' } },
  eu: { children: ['web'], vars: { b: 'eu', c: [1, { d: null }], ansible_group_priority: 3 } },
  _meta: { hostvars: { web9: { ansible_host: '192.0.2.9', zone: 'west' } } },
});

const FILES = {
  'a/hosts': '[web]\nweb1 own=a x=1\nweb2:2200\n[web:vars]\na=a\nb=a\n[db]\ndb1\n[all:vars]\nz=a\n',
  'a/second': 'lonely\n[web]\nweb3\n',
  'a/group_vars/all.yml': 'who: a-all\nz: a-all\n',
  'a/group_vars/web.yml': 'who: a-web\nphp: 8.1\n',
  'a/host_vars/web1.yml': 'own: a-file\n',
  'b/hosts.yml':
    'web:\n  hosts: { web1: { own: b, y: 2 }, lonely: }\n  vars: { b: b }\neu:\n  children: { db: }\n  vars: { a: eu }\n',
  'b/group_vars/all/1.yml': 'who: b-all\n',
  'b/group_vars/web.json': '{ "who": "b-web" }',
  'b/host_vars/db1': 'own: b-file\n',
  'vars-only/group_vars/db.yml': 'who: third\n',
  'vars-only/empty.yml': '# nothing yet\n',
  'vars.ini': '[web:vars]\nb=later\n[site:children]\nweb\ndb\n[site:vars]\nb=site\ns=[1, "x"]\nt=80,443\nu=a,b\n',
  'priority.ini': '[aa]\nweb1\n[aa:vars]\nansible_group_priority=9\nb=aa\n[zz]\nweb2\n[zz:vars]\nb=zz\n',
  'ports.ini': '[web]\nweb1:2201\nweb[07:08]:2202\n[2001:db8::1]:2203\n',
  'twice.yml': 'web:\n  hosts: { web5: { k: 1, k: 2 } }\n  description: skipped\nversion: 1\n',
  'list.json': '{ "db": { "hosts": { "db2": { "n": 1.5 } } } }',
  'nested/10-static': '[web]\nweb1 a=static\n',
  'nested/20-more/x.yml': 'web: { hosts: { web1: { a: deep } } }\n',
  'nested/notes.md': 'not an inventory\n',
  'nested/vars_plugins/x.txt': 'not an inventory\n',
  'cloud/10-cloud.sh': CLOUD,
  'cloud/20-groups.yml': 'plugin: constructed\nkeyed_groups: [{ key: zone, prefix: zone }]\ncompose: { t: "1 + 1" }\n',
  'cloud/group_vars/zone_west.yml': 'who: west\n',
  'cloud/group_vars/all.yml': 'a: cloud-all\n',
  'by-file.yml': 'plugin: constructed\nuse_vars_plugins: true\nkeyed_groups: [{ key: who, prefix: by }]\n',
  'no-meta.sh': `#!/bin/sh\n[ "$1" = --list ] && echo '{"old": ["h1", "h2"]}' || echo "{\\"me\\": \\"$2\\"}"\n`,
};

describe.concurrent('the merged inventory is the same as in Ansible', () => {
  const folder = writeFiles(ROOT, FILES);

  it.each([
    'a/hosts b/hosts.yml',
    'b/hosts.yml a/hosts',
    'a b',
    'b a',
    'a/hosts b a/second',
    'a/hosts a/hosts',
    'a vars-only',
    'a vars.ini',
    'a priority.ini',
    'a ports.ini',
    'a twice.yml list.json',
    'a web1:2222,new1:2223,new2',
    'web1,192.0.2.1, a',
    'nested',
    'cloud/10-cloud.sh',
    'cloud',
    'a cloud b extra,',
    'cloud/10-cloud.sh a/hosts',
    'a by-file.yml',
    'no-meta.sh b',
  ])('%s', async (words) => {
    const sources = words.split(' ').map((source) => (source.includes(',') ? source : join(folder, source)));
    const args = ['--list', ...sources.flatMap((source) => ['-i', source])];
    const { stdout, stderr } = await run(ROOT, 'ansible-inventory', args);
    expect(stderr).not.toMatch(/Failed to parse|ERROR/);
    const listing = join(writeFiles(ROOT, { listing: stdout }), 'listing');
    const inventory = await readInventory(sources, { quiet: true });
    if (inventory === null) throw new Error('no inventory');
    expectSameAsAnsible(inventory, listing);
    expect(inventory.groups.get('web') ?? []).toEqual(JSON.parse(stdout).web?.hosts ?? []);
  });
});

describe.concurrent('Ansible Vault and scripts', () => {
  const folder = writeFiles(ROOT, {
    password: 'right\n',
    wrong: 'wrong\n',
    'play.yml': JSON.stringify([
      {
        hosts: 'web',
        gather_facts: false,
        tasks: [{ command: 'true' }, { debug: { msg: '{{ in_file }} {{ nested.inline }}' } }],
      },
    ]),
    'site/hosts': '[web]\nweb1 ansible_connection="{{ how }}"\n[db]\ndb1\n',
    'site/group_vars/web/vault.yml': 'how: local\nin_file: first\n',
    'site/group_vars/db.yml': '$ANSIBLE_VAULT;1.1;AES256\n30303030\n',
    'site/dynamic.sh': script({
      web: ['web1'],
      db: ['db1'],
      _meta: { hostvars: { web1: { ansible_connection: 'local' } } },
    }),
    'site/locked': '[web]\nweb1 ansible_connection=local\n',
    'failing.sh': '#!/bin/sh\necho "password hunter2 is wrong" >&2\nexit 3\n',
    'garbage.sh': '#!/bin/sh\necho "password: hunter2: [" \n',
    'unknown.yml': 'plugin: no.such.plugin\npassword: hunter2\n',
  });
  beforeAll(async () => {
    const vault = (...args: readonly string[]) =>
      run(folder, 'ansible-vault', [...args, '--vault-password-file=password']);
    await vault('encrypt', 'site/group_vars/web/vault.yml', 'site/locked');
    expect(readFileSync(join(folder, 'site/locked'), 'utf8')).toMatch(/^\$ANSIBLE_VAULT/);
    const { stdout } = await vault('encrypt_string', 'sec{{ond');
    writeFileSync(join(folder, 'site/group_vars/web/inline.yml'), `nested:\n  inline: ${stdout}\n`);
  });
  const play = (args: string, env = {}) => run(folder, LVSCTL, ['play', 'play.yml', ...args.split(' ')], env);

  it.each([
    ['-i site/hosts --vault-password-file password', {}],
    ['-i site/dynamic.sh', { ANSIBLE_VAULT_PASSWORD_FILE: 'password', LC_ALL: 'C' }],
    ['-i site/locked --vault-password-file password', {}],
  ])('decrypts what the play uses with %s', async (args, env) => {
    const { exitCode, stdout, stderr } = await play(args, env);
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toContain('first sec{{ond');
  });

  it.each([
    ['-i site/hosts', /vault\.yml: cannot decrypt .* no vault password is available; use --ask-vault-pass/],
    ['-i site/hosts --vault-password-file wrong', /the vault password is wrong/],
    ['-i site/hosts --vault-password-file missing', /the vault password file does not exist/],
    ['-i site/locked', /encrypted with Ansible Vault: no vault password is available/],
    ['-i site/hosts -i failing.sh', /the script \S+failing\.sh failed/],
    ['-i garbage.sh', /the script \S+garbage\.sh failed or printed no valid inventory/],
    ['-i unknown.yml', /the inventory plugin no\.such\.plugin is not installed/],
  ])('refuses %s without printing a password', async (args, message) => {
    const { exitCode, stderr } = await play(`${args} -vv`);
    expect(stderr).toMatch(message);
    expect(stderr).not.toContain('hunter2');
    expect(exitCode).toBe(5);
  });
});
