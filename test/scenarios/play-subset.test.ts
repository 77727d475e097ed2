/** Tests the built `lvsctl play` with playbooks as people write them, and with playbooks past its limits. */
import { chmodSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { createLvsctlRunner } from './lvsctl-runner.ts';
import { startOverlayHost } from './overlay-host.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-subset-'));
afterAll(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'local.ini'), '[web]\nhere ansible_connection=local\n');

function play(text: string | Buffer, ...args: string[]) {
  writeFileSync(join(folder, 'play.yml'), text);
  return createLvsctlRunner(folder)('play', 'play.yml', ...(args.includes('-i') ? [] : ['-i', 'local.ini']), ...args);
}

it('refuses a play whose hosts are empty', async () => {
  const { exitCode, stderr } = await play('- hosts: # web\n  tasks:\n    - debug: { msg: reached }\n', '--list-hosts');
  expect(stderr).toMatch(/^play\.yml:1:3: .*the host pattern is empty/);
  expect(exitCode).toBe(5);
});

it('lists the tasks of a patch playbook, and warns about ansible.cfg', async () => {
  writeFileSync(
    join(folder, 'ansible.cfg'),
    '[defaults]\n# become = x\nremote_user = ops\nforks: 5\n  a = b\n[galaxy]\ntoken=secret\n',
  );
  onTestFinished(() => rmSync(join(folder, 'ansible.cfg')));
  const text = `- hosts: web
  remote_user: ops
  become: true
  tasks:
    - apt: { update_cache: true, upgrade: dist }
      when: ansible_os_family == "Debian"
    - dnf: { name: "*", state: latest }
      when: ansible_os_family == "RedHat"
`;
  const { exitCode, stdout, stderr } = await play(text, '--list-tasks');
  expect(stdout).toMatch(/tasks:\n +apt\t.*\n +dnf\t/);
  expect(stderr).toMatch(
    /^warning: \S+ansible\.cfg:3: lvsctl ignores remote_user; .*\n.*ansible\.cfg: lvsctl ignores forks, token$/,
  );
  expect(exitCode).toBe(0);
});

it('prints numbers as they are written, also from a UTF-16 file with CR LF', async () => {
  const text = `\ufeff- hosts: all
  vars: { php: 8.0, shmmax: 18446744073692774399 }
  tasks:
    - debug: { msg: "php{{ php }}-fpm {{ shmmax }}" }
    - debug: { var: shmmax }
`;
  const { stdout } = await play(Buffer.from(text.replaceAll('\n', '\r\n'), 'utf16le'));
  expect(stdout).toContain('php8.0-fpm 18446744073692774399');
  expect(stdout).toContain('"shmmax": 18446744073692774399');
});

it('fails the task of a macro that calls itself', async () => {
  const msg = '{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}';
  const { exitCode, stderr } = await play(`- hosts: all\n  tasks:\n    - debug: { msg: "${msg}" }\n`);
  expect(stderr).toMatch(/play\.yml:3:21: the template has more than 100 levels/);
  expect(exitCode).toBe(2);
});

it('refuses a vars file that is too large or is not UTF-8', async () => {
  writeFileSync(join(folder, 'large.yml'), '');
  truncateSync(join(folder, 'large.yml'), 100 * 1024 * 1024);
  writeFileSync(join(folder, 'latin1.yml'), Buffer.from('a: 1\nb: café\n', 'latin1'));
  const { exitCode, stderr } = await play('- { hosts: all, vars_files: [large.yml, latin1.yml] }\n');
  expect(stderr).toMatch(/large\.yml:1:1: .*larger than 16 MiB.*\nlatin1\.yml:2:7: .*UTF-8/);
  expect(exitCode).toBe(5);
});

it('logs in as remote_user, and stays on this machine with connection: local', { tags: ['hosts'] }, async () => {
  const setupScript = 'echo "ops:*:4321:4321::/:/bin/sh" >>"$root/etc/passwd"';
  const remote = await startOverlayHost({ setupScript, config: ['AllowUsers ops'] });
  onTestFinished(() => remote.stop());
  const { port, folder: keys } = remote.sshd;
  chmodSync(keys, 0o755);
  const vars = {
    ansible_host: '127.0.0.1',
    ansible_port: port,
    ansible_ssh_private_key_file: `${keys}/id`,
    ansible_ssh_common_args: `-o UserKnownHostsFile=${keys}/known_hosts`,
  };
  writeFileSync(join(folder, 'remote.yml'), JSON.stringify({ all: { hosts: { web1: vars } } }));
  const text = `- hosts: all
  remote_user: ops
  tasks:
    - { command: id -un, register: there }
    - { command: id -un, register: here, connection: local }
    - debug: msg={{ ansible_user_id }},{{ there.stdout }},{{ here.stdout }}
`;
  const { stdout, stderr } = await play(text, '-i', 'remote.yml');
  expect(stdout, stderr).toContain('ops,ops,root');
});
