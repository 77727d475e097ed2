/** Tests how the built lvsctl gets the passwords for sudo and for the login, with a real sshd and sudo. */
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Sshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { LVSCTL } from './lvsctl-process.ts';
import { PASSWORD, startSshdWithAccounts } from './sudo-accounts.ts';
import { Terminal } from './terminal.ts';

let sshd: Sshd;
let folder: string;

const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
const reference = (text: string): string => JSON.stringify(`\${${text}}`);

/** Writes a topology whose hosts ssh_config maps to the sshd. */
function writeTopology(ssh: string): void {
  write(
    'topology.yaml',
    `cluster: shop
ssh: { user: asked, ${ssh} }
directors: { lb1: { dip: { eth0: 192.0.2.11 } } }
realservers: { web1: { rip: 192.0.2.21 }, web2: { rip: 192.0.2.22 } }
vrrp: { public: { vrid: 51, prefer: [lb1], vips: [192.0.2.100] } }
services: { http: { listen: "192.0.2.100:80", mode: dr, checks: [tcp] } }
`,
  );
}

function writeSshConfig(text: string): void {
  write(
    '.ssh/config',
    `${text}\nHost *\nHostName 127.0.0.1\nPort ${sshd.port}\nUserKnownHostsFile ${sshd.folder}/known_hosts\n`,
  );
}

async function run(args: readonly string[], input = '', env: Record<string, string> = {}) {
  const { exitCode, all } = await execa(LVSCTL, ['-vv', ...args], {
    cwd: folder,
    input,
    all: true,
    reject: false,
    env: {
      HOME: folder,
      TMPDIR: join(folder, 'tmp'),
      XDG_STATE_HOME: folder,
      LVSCTL_TOPOLOGY: undefined,
      SSH_AUTH_SOCK: undefined,
      ...env,
    },
  });
  expect(all).not.toContain('ecret \\');
  expect(readdirSync(join(folder, 'tmp')).filter((name) => name.startsWith('lvsctl-'))).toEqual([]);
  return { exitCode, all };
}

const PLAY = ['play', 'play.yml'];
const succeeded = { exitCode: 0, all: expect.stringMatching(/web1 +: ok=1[\s\S]*web2 +: ok=1/) };
const failed = (exitCode: number, text: string) => ({ exitCode, all: expect.stringContaining(text) });

describe('passwords', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'lvsctl-passwords-'));
    sshd = await startSshdWithAccounts(folder, ['PasswordAuthentication yes']);
    for (const name of ['.ssh', 'tmp']) mkdirSync(join(folder, name));
    write(
      'play.yml',
      '- { hosts: "web*", gather_facts: false, become: true, tasks: [{ shell: "test $(id -u) = 0" }] }\n',
    );
    write('password', `${PASSWORD}\r\n`);
  });
  afterAll(async () => {
    await sshd?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const setUp = (ssh = '', config = `IdentityFile ${sshd.folder}/id`): void => {
    writeTopology(ssh);
    writeSshConfig(config);
  };

  async function openTerminal(args: string) {
    const terminal = new Terminal();
    onTestFinished(() => terminal.close());
    await terminal.open({ columns: 120, rows: 40 });
    await terminal.run(`cd ${folder}; clear; HOME=$PWD SSH_AUTH_SOCK= ${LVSCTL} ${args}; echo exited with $?`);
    const waitFor = (text: string | RegExp) => expect.poll(() => terminal.screen(), { timeout: 30_000 }).toMatch(text);
    return { terminal, waitFor };
  }

  it('reads -K from standard input, in preference to the topology', async () => {
    setUp(`become_password: ${reference('env:NOT_SET')}`);
    expect(await run([...PLAY, '-K'], `${PASSWORD}\n`)).toMatchObject(succeeded);
    expect(await run(['-K', ...PLAY])).toMatchObject(failed(5, 'no password on standard input'));
  });

  it.each([['status'], ['import', '--from', 'asked@lb1']])('gives %s the password from -K', async (...args) => {
    setUp();
    expect((await run(args)).all).toMatch(/sudo requires a password/);
    expect((await run([...args, '-K'], PASSWORD)).all).toMatch(/nothing to import|agent/);
  });

  it('asks for -K once on a terminal, without an echo', async () => {
    setUp();
    const { terminal, waitFor } = await openTerminal('play play.yml -K');
    await waitFor('Password for sudo:');
    await terminal.run(PASSWORD);
    await waitFor('exited with 0');
    expect(await terminal.screen()).not.toContain('ecret');
  });

  it("reads the topology's secret reference once for all hosts", async () => {
    setUp(`become_password: ${reference('cmd:echo read >>log; cat password')}`);
    expect(await run(PLAY)).toMatchObject(succeeded);
    expect(readFileSync(join(folder, 'log'), 'utf8')).toBe('read\n');
  });

  it("reads the inventory's secret reference, in preference to -K", async () => {
    setUp();
    write(
      'hosts.yaml',
      `all: { hosts: { web1: {}, web2: {} }, vars: { ansible_become_password: ${reference('file:password')} } }`,
    );
    expect(await run([...PLAY, '-t', 'topology.yaml', '-i', 'hosts.yaml', '-K'], 'wrong')).toMatchObject(succeeded);
  });

  it('reports an unusable secret without showing it, and only where it is needed', async () => {
    setUp(`become_password: ${reference('cmd:false --token hunter2')}`);
    const plan = await run(['plan']);
    expect(plan).toMatchObject(failed(5, 'cannot read the secret'));
    expect(plan.all).not.toContain('hunter2');
    setUp(`become_password: ${reference('env:WORD')}`);
    expect(await run(PLAY, '', { WORD: `${PASSWORD}\n${PASSWORD}` })).toMatchObject(failed(7, 'more than one line'));
    write('topology.yaml', readFileSync(join(folder, 'topology.yaml'), 'utf8').replace('asked', 'free'));
    expect(await run(PLAY)).toMatchObject(succeeded);
  });

  it('runs a task without become as the user from ssh_config', async () => {
    writeSshConfig(`IdentityFile ${sshd.folder}/id\nMatch exec true\nUser free`);
    write('who.yml', '- { hosts: all, gather_facts: false, tasks: [{ shell: "test $(id -un) = free" }] }\n');
    expect(await run(['play', 'who.yml', '-i', 'web1,web2'])).toMatchObject(succeeded);
  });

  it.each([
    ['ssh2', ''],
    ["the system's ssh", 'AddressFamily inet'],
  ])("logs in with the inventory's password and %s, but does not give it to a jump host", async (_client, config) => {
    const vars = { ansible_user: 'free', ansible_password: PASSWORD };
    write('hosts.yaml', JSON.stringify({ all: { hosts: { web1: {}, web2: {} }, vars } }));
    writeSshConfig(config);
    expect(await run([...PLAY, '-i', 'hosts.yaml'])).toMatchObject(succeeded);
    writeSshConfig(`${config}\nHost web*\nProxyJump noisy@bastion`);
    expect(await run([...PLAY, '-i', 'hosts.yaml'])).toMatchObject(failed(7, 'as noisy'));
  });

  it('leaves the screen of top for a passphrase prompt, and returns to it', async () => {
    copyFileSync(join(sshd.folder, 'id'), join(folder, 'locked'));
    await execa('ssh-keygen', ['-q', '-p', '-a', '1', '-N', 'quick quiz', '-f', join(folder, 'locked')]);
    const gate = `sh -c 'until [ -e ${folder}/open ]; do sleep 0.1; done; exec socat - TCP:%h:%p'`;
    setUp('', `IdentityFile ~/locked\nProxyCommand ${gate}`);
    const { terminal, waitFor } = await openTerminal('top');
    const expectDashboard = (isShown: boolean) =>
      expect.poll(async () => (await terminal.modes()).isAlternateScreen, { timeout: 30_000 }).toBe(isShown);
    await expectDashboard(true);
    write('open', '');
    await waitFor('Passphrase for');
    await expectDashboard(false);
    await terminal.run('quick quiz');
    await waitFor('sudo requires');
    await terminal.press('q');
    await waitFor('exited with 0');
  });

  it('asks on the terminal for a login password that follows the key', async () => {
    const own = mkdtempSync(join(tmpdir(), 'lvsctl-factors-'));
    const server = await startSshdWithAccounts(own, [
      'PasswordAuthentication yes',
      'AuthenticationMethods publickey,password',
    ]);
    onTestFinished(() => server.stop().then(() => rmSync(own, { recursive: true })));
    writeSshConfig(
      `User free\nPort ${server.port}\nIdentityFile ${server.folder}/id\nUserKnownHostsFile ${server.folder}/known_hosts`,
    );
    const { terminal, waitFor } = await openTerminal('play play.yml -i web1,web2');
    await waitFor("free@127.0.0.1's password:");
    await terminal.run(PASSWORD);
    await waitFor('exited with 0');
    await terminal.run(`clear; HOME=$PWD ${LVSCTL} play play.yml -i web1,web2; echo again with $?`);
    await waitFor(/^(?![\s\S]*exited)[\s\S]*'s password:/);
    await terminal.press('C-c');
    await waitFor('again with 130');
  });
});
