/** Every kind of login against a real sshd, with no setting other than ssh_config. Each test checks the client too. */
// @module-tag sshd

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { appendFileSync, copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createConnect, type TransportOptions } from '../../src/controller/transport/ssh/connect.ts';
import type { HostConnection } from '../../src/controller/transport/ssh/connection.ts';
import { createHostLookups } from '../../src/controller/transport/ssh/look-up-host.ts';
import type { SshEnvironment } from '../../src/controller/transport/ssh/ssh-environment.ts';
import { createHome, withoutOpenSsh } from '../controller/transport/ssh/home-fixture.ts';
import { keygen, type Sshd, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-logins-'));
const at = (name: string): string => join(folder, name);
const read = (path: string): string => readFileSync(path, 'utf8');
const sign = (...args: string[]) => execFileSync('ssh-keygen', ['-q', '-s', at('ca'), '-I', 'test', ...args]);
const PASSPHRASE = 'open sesame';

let sshd: Sshd;

async function startServer(...config: string[]): Promise<Sshd> {
  const server = await startSshd({ config: [`TrustedUserCAKeys ${at('ca.pub')}`, ...config] });
  appendFileSync(
    join(server.folder, 'id.pub'),
    ['plain', 'locked', 'pkcs8'].map((key) => read(at(`${key}.pub`))).join(''),
  );
  return server;
}

async function startOwnServer(...config: string[]): Promise<Sshd> {
  const server = await startServer(...config);
  onTestFinished(() => server.stop());
  return server;
}

beforeAll(async () => {
  for (const name of ['ca', 'plain', 'signed', 'stranger']) keygen(at(name), 'ed25519');
  for (const name of ['pkcs8', 'host']) keygen(at(name), 'ecdsa');
  const create = ['-q', '-t', 'ed25519', '-a', '1', '-N', PASSPHRASE, '-f'];
  for (const name of ['locked', 'locked-stranger']) execFileSync('ssh-keygen', [...create, at(name)]);
  execFileSync('ssh-keygen', ['-q', '-p', '-m', 'PKCS8', '-N', '', '-f', at('pkcs8')]);
  execFileSync('openssl', ['pkcs8', '-topk8', '-in', at('pkcs8'), '-out', at('pkcs8-locked'), '-passout', 'stdin'], {
    input: PASSPHRASE,
  });
  sign('-n', userInfo().username, at('signed.pub'));
  sign('-h', '-n', '127.0.0.1', at('host.pub'));
  sshd = await startServer();
});

afterAll(async () => {
  await sshd?.stop();
  rmSync(folder, { recursive: true, force: true });
});

interface Setup {
  readonly config?: string;
  readonly files?: Readonly<Record<string, string>>;
  readonly agent?: string;
  readonly server?: Sshd;
}

/** Creates a home in which `ssh` is a script that records its arguments and then runs the real ssh. */
function setUp({ config = '', files, agent, server = sshd }: Setup): SshEnvironment {
  const environment = createHome(
    {
      config: `${config}\nHost *\n HostName 127.0.0.1\n Port ${server.port}\n`,
      known_hosts: read(join(server.folder, 'known_hosts')),
      ...files,
    },
    { SSH_AUTH_SOCK: agent },
  );
  const { home, variables } = environment;
  writeFileSync(join(home, 'ssh'), `#!/bin/sh\necho "$1" >>"$HOME/calls"\nexec /usr/bin/ssh "$@"\n`, { mode: 0o755 });
  return { ...environment, variables: { ...variables, PATH: `${home}:${variables['PATH']}` } };
}

function getClient({ home }: SshEnvironment): 'ssh' | 'ssh2' {
  return existsSync(join(home, 'calls')) && /^-T$/m.test(read(join(home, 'calls'))) ? 'ssh' : 'ssh2';
}

/** Runs a command on each host, and returns the client that logged in. */
async function logIn(
  environment: SshEnvironment,
  options: TransportOptions = {},
  hosts: readonly Partial<HostConnection>[] = [{}],
): Promise<string> {
  const connect = createConnect({ ...options, lookups: createHostLookups(environment) });
  await Promise.all(
    hosts.map(async (host) => {
      const connection = await connect({ name: 'web1', become: 'none', ...host });
      try {
        expect((await connection.runScript([{ name: 'x', text: 'echo in' }])).steps[0]?.stdout).toBe('in\n');
      } finally {
        await connection.close();
      }
    }),
  );
  return getClient(environment);
}

async function keepRunning(child: ChildProcess, socket: string): Promise<void> {
  onTestFinished(() => void child.kill());
  await expect.poll(() => existsSync(socket), { timeout: 20_000 }).toBe(true);
}

async function startAgent(...keys: string[]): Promise<string> {
  const socket = join(mkdtempSync(at('agent-')), 's');
  await keepRunning(spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' }), socket);
  writeFileSync(at('answer'), `#!/bin/sh\necho ${PASSPHRASE}\n`, { mode: 0o755 });
  const env = { ...process.env, SSH_AUTH_SOCK: socket, SSH_ASKPASS: at('answer'), SSH_ASKPASS_REQUIRE: 'force' };
  execFileSync('ssh-add', ['-q', ...keys.map(at)], { env, stdio: 'ignore' });
  return socket;
}

function createOperator(answer: string | null, delayMs = 0): TransportOptions & { readonly questions: string[] } {
  const questions: string[] = [];
  const askSecret = (question: string) => {
    questions.push(question);
    return pause(delayMs, answer);
  };
  return { questions, askSecret };
}

const nameKey = (name: string): string => `IdentityFile ${at(name)}\n`;
const authority = (): string => `@cert-authority * ${read(at('ca.pub'))}`;
const TWO_HOSTS = [{}, { name: 'web2' }];

describe('ssh2 logs in', () => {
  it('with a default key, also without OpenSSH and with a dead agent', async () => {
    const environment = setUp({
      config: 'KexAlgorithms -diffie-hellman-*',
      files: { id_ed25519: read(at('plain')) },
      agent: at('no-agent'),
    });
    expect(await logIn(environment)).toBe('ssh2');
    expect(await logIn(withoutOpenSsh(environment))).toBe('ssh2');
  });

  it('with the key of the agent that a public IdentityFile selects', async () => {
    copyFileSync(at('plain.pub'), at('only.pub'));
    const agent = await startAgent('stranger', 'signed', 'plain');
    expect(await logIn(setUp({ config: `${nameKey('only.pub')}IdentitiesOnly yes`, agent }))).toBe('ssh2');
    const others = setUp({ config: `${nameKey('stranger.pub')}IdentitiesOnly yes`, agent });
    await expect(logIn(others)).rejects.toMatchObject({ phase: 'auth', code: 7 });
  });

  it.each([
    ['the same key', 'locked', 'locked'],
    ['another key', 'locked-stranger', 'plain'],
  ])('without a passphrase prompt if the agent has %s', async (_title, file, inAgent) => {
    const operator = createOperator(null);
    expect(await logIn(setUp({ config: nameKey(file), agent: await startAgent(inAgent) }), operator)).toBe('ssh2');
    expect(operator.questions).toEqual([]);
  });

  it('after one passphrase prompt that takes longer than the server waits', async () => {
    const operator = createOperator(PASSPHRASE, 2500);
    const environment = setUp({ config: nameKey('locked'), server: await startOwnServer('LoginGraceTime 2') });
    expect(await logIn(environment, operator, TWO_HOSTS)).toBe('ssh2');
    expect(operator.questions).toEqual([`Passphrase for ${at('locked')}: `]);
  });

  it('to a port for which known_hosts has only the entry without a port', async () => {
    expect(
      await logIn(setUp({ config: nameKey('plain'), files: { known_hosts: `127.0.0.1 ${sshd.hostKey}\n` } })),
    ).toBe('ssh2');
  });
});

describe("the system's ssh logs in", () => {
  it('to a host with a certificate', async () => {
    const server = await startOwnServer(`HostKey ${at('host')}`, `HostCertificate ${at('host-cert.pub')}`);
    expect(await logIn(setUp({ server, config: nameKey('plain'), files: { known_hosts: authority() } }))).toBe('ssh');
  });

  it('with a certificate next to a default key, or in CertificateFile', async () => {
    const [key, certificate] = [read(at('signed')), read(at('signed-cert.pub'))];
    expect(await logIn(setUp({ files: { id_ed25519: key, 'id_ed25519-cert.pub': certificate } }))).toBe('ssh');
    const config = 'IdentityFile ~/.ssh/key\nCertificateFile ~/.ssh/certificate';
    expect(await logIn(setUp({ config, files: { key, certificate } }))).toBe('ssh');
  });

  it('with a certificate that only the agent has', async () => {
    expect(await logIn(setUp({ agent: await startAgent('signed') }))).toBe('ssh');
  });

  it('with a PKCS#8 key, despite settings for interactive logins', async () => {
    const interactive = 'RemoteCommand tmux\nRequestTTY force\nForkAfterAuthentication yes\nStdinNull yes';
    expect(await logIn(setUp({ config: nameKey('pkcs8') + interactive }))).toBe('ssh');
  });

  it('with an encrypted PKCS#8 key, after one prompt for all hosts', async () => {
    const operator = createOperator(PASSPHRASE);
    const environment = setUp({ config: 'IdentityFile ~/.ssh/key', files: { key: read(at('pkcs8-locked')) } });
    expect(await logIn(environment, operator, TWO_HOSTS)).toBe('ssh');
    expect(operator.questions).toEqual([`Passphrase for ${environment.home}/.ssh/key: `]);
  });

  it('through an open ControlMaster, and leaves it open', async () => {
    const environment = setUp({ config: `ControlPath ${at('master-%h')}` });
    const socket = at('master-127.0.0.1');
    const args = ['-F', join(environment.home, '.ssh/config'), '-o', `UserKnownHostsFile=${sshd.folder}/known_hosts`];
    await keepRunning(spawn('ssh', [...args, '-MN', '-i', at('plain'), 'web1'], { stdio: 'ignore' }), socket);
    expect(await logIn(environment)).toBe('ssh');
    execFileSync('ssh', [...args, '-O', 'check', 'web1'], { stdio: 'ignore' });
    expect(await logIn(setUp({ config: `${nameKey('plain')}ControlPath ${at('closed')}` }))).toBe('ssh2');
  });

  it.each(['KexAlgorithms sntrup761x25519-sha512@openssh.com', 'Ciphers aes128-ctr\nMACs umac-128-etm@openssh.com'])(
    'if the server or ssh_config has only: %j',
    async (line) => {
      expect(await logIn(setUp({ config: nameKey('plain'), server: await startOwnServer(line) }))).toBe('ssh');
      expect(await logIn(setUp({ config: nameKey('plain') + line }))).toBe('ssh');
    },
  );

  it('with host keys from KnownHostsCommand', async () => {
    const config = `${nameKey('plain')}KnownHostsCommand /bin/cat ${sshd.folder}/known_hosts`;
    expect(await logIn(setUp({ config, files: { known_hosts: '' } }))).toBe('ssh');
  });

  it('through jump hosts of which only one needs it', async () => {
    const config = `Host web1\n ProxyJump a,b\n ${nameKey('plain')}Host a\n ${nameKey('signed')}Host b\n IdentityFile ~/.ssh/b`;
    expect(await logIn(setUp({ config, files: { b: read(at('plain')) } }))).toBe('ssh');
  });

  it('with a ProxyCommand in the syntax of the login shell', async () => {
    const environment = setUp({ config: `${nameKey('plain')}ProxyCommand socat - TCP:%h:%p 3< <(:)` });
    const variables = { ...environment.variables, SHELL: '/bin/bash' };
    await logIn({ ...environment, variables });
  });
});

describe('a refused host key', () => {
  const strangerKey = (server: Sshd): string => `[127.0.0.1]:${server.port} ${read(at('stranger.pub'))}`;

  it.each([
    ['unknown', () => ''],
    ['changed', () => strangerKey(sshd)],
    ['revoked', () => `@revoked * ${sshd.hostKey}\n`],
  ])("never starts the system's ssh: %s", async (cause, knownHosts) => {
    const environment = setUp({ config: nameKey('plain'), files: { known_hosts: knownHosts() } });
    await expect(logIn(environment)).rejects.toMatchObject({ code: 7, message: expect.stringContaining(cause) });
    expect(getClient(environment)).toBe('ssh2');
  });

  it("is refused by the system's ssh too, without a question", async () => {
    const operator = createOperator('yes');
    const server = await startOwnServer('KexAlgorithms sntrup761x25519-sha512@openssh.com');
    const setups: readonly Setup[] = [
      { server, files: { known_hosts: '' } },
      { server, files: { known_hosts: strangerKey(server) } },
      { files: { known_hosts: `@cert-authority * ${read(at('stranger.pub'))}` } },
      { config: `RevokedHostKeys ${sshd.folder}/host.pub` },
    ];
    for (const setup of setups) {
      const environment = setUp({ ...setup, config: nameKey('plain') + (setup.config ?? '') });
      await expect(logIn(environment, operator)).rejects.toMatchObject({ phase: 'hostkey', code: 7 });
    }
    expect(operator.questions).toEqual([]);
  });
});

it('names OpenSSH in the error if only ssh2 may be used', async () => {
  const certified = setUp({ config: nameKey('plain'), files: { known_hosts: authority() } });
  const hints = [expect.stringMatching(/certificate authority.*OpenSSH/)];
  await expect(logIn(withoutOpenSsh(certified))).rejects.toMatchObject({ code: 7, hints });
  for (const line of ['Ciphers -*ctr,*gcm*,chacha*', 'KexAlgorithms sntrup*']) {
    const restricted = withoutOpenSsh(setUp({ config: nameKey('plain') + line }));
    await expect(logIn(restricted)).rejects.toMatchObject({ code: 4, hints: [expect.stringContaining('OpenSSH')] });
  }
  const pkcs8 = setUp({ config: nameKey('pkcs8') });
  await expect(logIn(pkcs8, {}, [{ transport: 'ssh2' }])).rejects.toThrow("only OpenSSH's ssh can use PKCS#8");
});
