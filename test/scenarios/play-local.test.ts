/** Tests `lvsctl play` with hosts that use `ansible_connection: local`. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createLvsctlRunner } from './lvsctl-runner.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-here-'));
afterAll(() => rmSync(folder, { recursive: true }));
const lvsctl = createLvsctlRunner(folder);

it('runs local hosts without SSH, and supports --limit @failed', { tags: ['root'] }, async () => {
  writeFileSync(join(folder, 'hosts.yaml'), 'all: { vars: { ansible_connection: local }, hosts: { a: , b: , c: } }\n');
  writeFileSync(
    join(folder, 'play.yml'),
    `- hosts: all
  gather_facts: false
  tasks:
    - command: "test {{ inventory_hostname }} = a"
    - { command: "test -e {{ playbook_dir }}/play.yml", delegate_to: localhost }
`,
  );
  const play = (...args: string[]) => lvsctl('play', join(folder, 'play.yml'), '-i', 'hosts.yaml', ...args);
  const first = await play();
  expect(first.exitCode, first.stderr).toBe(2);
  expect(first.stdout).toMatch(/a +: ok=2 .*failed=0.*\nb +: .*failed=1.*\nc +: .*failed=1/);
  const again = await play('--limit', '@failed,!c', '--list-hosts', '--json');
  expect(JSON.parse(again.stdout)).toMatchObject({ plays: [{ hosts: ['b'] }] });
  writeFileSync(join(folder, 'wrong.yml'), '- { hosts: all, tasks: [{ command: id, delegate_to: lb9 }] }\n');
  const wrong = await lvsctl('play', 'wrong.yml', '-i', 'hosts.yaml');
  expect(wrong.exitCode).toBe(5);
  expect(wrong.stderr).toMatch(/^wrong\.yml:1:\d+: delegate_to: unknown host 'lb9'/);
});

it('takes the realservers group from an inventory, and rejects unknown tags', { tags: ['root'] }, async () => {
  writeFileSync(join(folder, 'own.ini'), '[realservers]\na ansible_connection=local\n');
  writeFileSync(
    join(folder, 'tagged.yml'),
    '- { hosts: realservers, tasks: [{ command: "test -e {{ playbook_dir }}/own.ini", tags: reboot }] }\n',
  );
  const result = await lvsctl('play', 'tagged.yml', '-i', 'own.ini', '--tags', 'reboot,untagged');
  expect(result.exitCode, result.stderr).toBe(0);
  const misspelt = await lvsctl('play', 'tagged.yml', '-i', 'own.ini', '--skip-tags', 'rebot');
  expect(misspelt.stderr).toContain("no task has the tag 'rebot'; did you mean 'reboot'?");
  expect(misspelt.exitCode).toBe(5);
});

it('refuses to select by tag if a tag is a template', async () => {
  writeFileSync(join(folder, 'tag.yml'), '- { hosts: localhost, tasks: [{ debug: msg=1, tags: "{{ x }}" }] }\n');
  const { exitCode, stderr } = await lvsctl('play', 'tag.yml', '-i', 'localhost,', '--skip-tags', 'always');
  expect([exitCode, stderr]).toEqual([5, expect.stringMatching(/tag.yml:1:\d+: .* a tag is a template/)]);
});

it.each([
  [
    'tasks: [{ command: id, notify: relod }], handlers: [{ name: reload, command: id }]',
    /:1:\d+: notify: .*'relod'.*'reload'/,
  ],
  ['tasks: [command: id], handlers: [meta: noop]', /:1:\d+: handlers: .* not supported as handlers/],
  ['tasks: [{ command: id, run_once: "{{ once }}" }]', /in the value of a keyword: 'once' is not defined/],
])('exits with 5 for %s', async (text, message) => {
  writeFileSync(join(folder, 'odd.yml'), `- { hosts: all, ${text} }\n`);
  const { exitCode, stderr } = await lvsctl('play', 'odd.yml', '-i', 'a,b');
  expect(stderr).toMatch(message);
  expect(exitCode).toBe(5);
});

it('runs a playbook for localhost without an inventory, and gives the same result with -q', async () => {
  writeFileSync(join(folder, 'quiet.yml'), '- { hosts: localhost, tasks: [{ debug: msg=full, failed_when: true }] }\n');
  expect((await lvsctl('play', 'quiet.yml')).exitCode).toBe(2);
  expect((await lvsctl('play', 'quiet.yml', '-q')).exitCode).toBe(2);
});

it('refuses inventory files that are separated by commas', async () => {
  for (const name of ['one.ini', 'two.ini']) writeFileSync(join(folder, name), 'a\n');
  writeFileSync(join(folder, 'all.yml'), '- { hosts: all, tasks: [{ debug: msg=1 }] }\n');
  const { exitCode, stderr } = await lvsctl('play', 'all.yml', '-i', 'one.ini,two.ini');
  expect([exitCode, stderr]).toEqual([5, expect.stringContaining('repeat -i')]);
});

it('starts a local task in the folder of its playbook, as Ansible does', async () => {
  mkdirSync(join(folder, 'sub'));
  writeFileSync(join(folder, 'sub/p.yml'), '- { hosts: localhost, tasks: [{ copy: content=x dest=made }] }\n');
  writeFileSync(join(folder, 'outer.yml'), '- import_playbook: sub/p.yml\n');
  expect((await lvsctl('play', 'outer.yml')).exitCode).toBe(0);
  expect(readFileSync(join(folder, 'sub/made'), 'utf8')).toBe('x');
});
