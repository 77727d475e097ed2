/** The transport against a real OpenSSH server on a loopback port. */
// @module-tag sshd

import { execFileSync } from 'node:child_process';
import {
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, connect as dial, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { AgentClient } from '../../src/controller/reach/agent-client/client.ts';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import type { Connection, ResolvedHost } from '../../src/controller/transport/ssh/connection.ts';
import { ConnectionFailure } from '../../src/controller/transport/ssh/connection-failure.ts';
import { freePort, keygen, type Sshd, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { signalProcess } from '../signal-process.ts';

let sshd: Sshd;
let folder: string;

beforeAll(async () => {
  sshd = await startSshd();
  folder = mkdtempSync(join(tmpdir(), 'lvsctl-ssh-'));
});

afterAll(async () => {
  await sshd?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const hostWith = (changes: Partial<ResolvedHost>): ResolvedHost => ({ ...sshd.host, ...changes });

async function withConnection<T>(host: ResolvedHost, work: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await createConnect()(host);
  try {
    return await work(connection);
  } finally {
    await connection.close();
  }
}

async function expectFailure(work: Promise<unknown>): Promise<ConnectionFailure> {
  const error = await work.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(ConnectionFailure);
  return error as ConnectionFailure;
}

const expectConnectFailure = (changes: Partial<ResolvedHost>, connectTimeoutMs = 10_000): Promise<ConnectionFailure> =>
  expectFailure(
    createConnect()(hostWith(changes), { connectTimeoutMs }).then(async (connection) => {
      await connection.close();
    }),
  );

const knownHosts = (text: string): Partial<ResolvedHost> => {
  const file = join(folder, `known_hosts-${Math.random()}`);
  writeFileSync(file, text);
  return { knownHostsFiles: [file] };
};

/** Starts a TCP server that passes each connection to `serve`. The caller must close it. */
async function startTcpServer(serve: (socket: Socket) => void): Promise<{ port: number; close: () => void }> {
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    serve(socket);
  });
  const port = await freePort();
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { port, close };
}

describe('scripts', () => {
  it('runs steps in one shell, separates stdout from stderr, and stops at the first failure', async () => {
    await withConnection(sshd.host, async (connection) => {
      const { steps, failed } = await connection.runScript([
        { name: 'both streams', text: 'printf out; printf err >&2' },
        { name: 'sees nothing on stdin', text: 'cat' },
        {
          name: 'fails',
          commands: [
            { kind: 'run', argv: ['true'] },
            { kind: 'run', argv: ['sh', '-c', 'exit 7'] },
          ],
        },
        { name: 'never', text: 'echo never' },
      ]);
      expect(steps.map(({ name, exitCode, stdout, stderr }) => [name, exitCode, stdout, stderr])).toEqual([
        ['both streams', 0, 'out', 'err'],
        ['sees nothing on stdin', 0, '', ''],
        ['fails', 7, '', ''],
      ]);
      expect(failed).toMatchObject({ name: 'fails', failedCommand: 1 });
      expect((await connection.runScript([{ name: 'again', text: 'echo again' }])).steps[0]?.stdout).toBe('again\n');
    });
  });

  it('writes files with any content atomically and with the requested mode, and links and removes files', async () => {
    const place = join(folder, 'made', 'here');
    const content = `it's $HOME \`x\` "q" \\ \x01\x7f é – 漢\nLVS_END_0\nno newline at the end`;
    await withConnection(sshd.host, async (connection) => {
      const { failed } = await connection.runScript([
        {
          name: 'files',
          commands: [
            { kind: 'write', path: join(place, 'a b'), content, mode: 0o640 },
            { kind: 'write', path: join(place, 'run'), content: '#!/bin/sh\n', mode: 0o755 },
            { kind: 'write', path: join(place, 'old'), content: '', mode: 0o600 },
            { kind: 'link', path: join(place, 'link'), target: '/usr' },
            { kind: 'link', path: join(place, 'link'), target: '/tmp' },
            { kind: 'remove', path: join(place, 'old') },
            { kind: 'remove', path: join(place, 'never was') },
            { kind: 'run', argv: ['sh', '-c', 'cat >"$0"', join(place, 'stdin')], stdin: { secret: 'LVS_END_0\nx\n' } },
          ],
        },
      ]);
      expect(failed).toBeNull();
    });
    expect(readFileSync(join(place, 'a b'), 'utf8')).toBe(content);
    expect(readFileSync(join(place, 'stdin'), 'utf8')).toBe('LVS_END_0\nx\n');
    const listing = execFileSync('stat', ['-c', '%a %n', place, `${place}/a b`, `${place}/run`], { encoding: 'utf8' });
    expect(listing.split('\n').map((line) => line.split(' ')[0])).toEqual(['755', '640', '755', '']);
    expect(execFileSync('ls', ['-A', place], { encoding: 'utf8' }).trim().split('\n')).toEqual([
      'a b',
      'link',
      'run',
      'stdin',
    ]);
    expect(execFileSync('readlink', [join(place, 'link')], { encoding: 'utf8' })).toBe('/tmp\n');
  });

  it('returns a large answer whole, and fails with the name of the limit beyond it', async () => {
    await withConnection(sshd.host, async (connection) => {
      const read = (size: string) => connection.runScript([{ name: 'read', text: `head -c ${size} /dev/zero` }]);
      expect((await read('30000000')).steps[0]?.stdout.length).toBe(30_000_000);
      const failure = await expectFailure(read('257M'));
      expect(failure.message).toContain('the output of step "read" is larger than 256 MiB, which is the limit');
      expect((await read('1')).steps[0]?.stdout).toBe('\0');
    });
  });

  it("truncates the large output of a user's command, and says so", async () => {
    await withConnection(sshd.host, async (connection) => {
      const { steps } = await connection.runScript(
        [
          { name: 'huge', text: 'head -c 30000000 /dev/zero; head -c 3000000 /dev/zero >&2' },
          { name: 'after', text: 'echo after' },
        ],
        { cutsOutput: true },
      );
      expect(steps[0]?.stderr.slice(-100)).toContain('stdout was cut at 8 MiB');
      expect(steps[0]).toMatchObject({ exitCode: 0, truncated: true });
      expect(steps[0]?.stdout.length).toBe(8 * 1024 * 1024);
      expect(steps[1]).toMatchObject({ stdout: 'after\n', truncated: false });
    });
  });

  it('names the step during which the shell exited', async () => {
    await withConnection(sshd.host, async (connection) => {
      const failure = await expectFailure(
        connection.runScript([
          { name: 'fine', text: ':' },
          { name: 'the last', text: 'echo goodbye >&2; exit 9' },
        ]),
      );
      expect(failure.message).toMatch(
        /^h1 \(127\.0\.0\.1:\d+\): .*exited with code 9 during step "the last": goodbye$/,
      );
      expect(failure.code).toBe(2);
      await expect(connection.runScript([{ name: 'more', text: ':' }])).rejects.toBe(failure);
    });
  });

  it("reports the shell's message for a syntax error", async () => {
    await withConnection(sshd.host, async (connection) => {
      const failure = await expectFailure(connection.runScript([{ name: 'broken', text: 'if' }]));
      expect(failure.message).toMatch(/syntax error/i);
    });
  });

  it('stops on timeout and on abort', async () => {
    const slow = [{ name: 'slow', text: 'sleep 60' }];
    const timedOut = await withConnection(sshd.host, (c) => expectFailure(c.runScript(slow, { timeoutMs: 300 })));
    expect(timedOut.message).toMatch(/timed out after 0\.3 s/);
    const abort = new AbortController();
    const aborted = await withConnection(sshd.host, (connection) => {
      const run = expectFailure(connection.runScript(slow, { signal: abort.signal }));
      abort.abort();
      return run;
    });
    expect(aborted.code).toBe(130);
  });

  it('runs the scripts of one connection in order', async () => {
    await withConnection(sshd.host, async (connection) => {
      const runs = ['1', '2', '3'].map((n) =>
        connection.runScript([{ name: n, text: `lvs_order="\${lvs_order-}${n}"; echo $lvs_order` }]),
      );
      expect((await Promise.all(runs)).map(({ steps }) => steps[0]?.stdout)).toEqual(['1\n', '12\n', '123\n']);
    });
  });
});

describe('host keys', () => {
  it('accepts a hashed known_hosts entry, the Debian default', async () => {
    const file = join(folder, 'hashed');
    writeFileSync(file, `[127.0.0.1]:${sshd.port} ${sshd.hostKey}\n`);
    execFileSync('ssh-keygen', ['-q', '-H', '-f', file], { stdio: 'ignore' });
    expect(readFileSync(file, 'utf8')).toMatch(/^\|1\|/);
    await withConnection(hostWith({ knownHostsFiles: [join(folder, 'missing'), file] }), async () => {});
  });

  it('rejects an unknown host key and shows its fingerprint', async () => {
    const failure = await expectConnectFailure(knownHosts('# nothing\n'));
    const shown = execFileSync('ssh-keygen', ['-lf', join(sshd.folder, 'host.pub')], { encoding: 'utf8' }).split(
      ' ',
    )[1];
    expect(failure.message).toContain(`unknown host key ssh-ed25519 ${shown}`);
    expect([failure.phase, failure.code]).toEqual(['hostkey', 7]);
  });

  it('rejects a changed key, and shows where the old key is and how to remove it', async () => {
    keygen(join(folder, 'other'), 'ed25519');
    const other = readFileSync(join(folder, 'other.pub'), 'utf8').split(' ').slice(0, 2).join(' ');
    const outdated = knownHosts(`# a comment\n[127.0.0.1]:${sshd.port} ${other}\n`);
    const failure = await expectConnectFailure(outdated);
    expect(failure.message).toContain(`a different key is saved in ${outdated.knownHostsFiles?.[0]}:2`);
    expect(failure.hints[1]).toContain(`ssh-keygen -R '[127.0.0.1]:${sshd.port}' -f ${outdated.knownHostsFiles?.[0]}`);
    expect(failure.code).toBe(7);
    expect((await expectConnectFailure({ ...outdated, hostKeyPolicy: 'accept-new' })).code).toBe(7);
  });

  it('rejects a revoked key under any policy, even if it is also listed as known', async () => {
    const text = `* ${sshd.hostKey}\n@revoked * ${sshd.hostKey}\n@cert-authority * ${sshd.hostKey}\n`;
    expect((await expectConnectFailure(knownHosts(text))).message).toMatch(/is revoked in .*:2$/);
    expect((await expectConnectFailure({ ...knownHosts(text), hostKeyPolicy: 'accept-new' })).code).toBe(7);
  });

  it('stores a new key once with accept-new, and accepts it under the strict policy afterwards', async () => {
    const file = join(folder, 'new', 'known_hosts');
    const host = hostWith({ knownHostsFiles: [file], hostKeyPolicy: 'accept-new' });
    await withConnection(host, async () => {});
    expect(readFileSync(file, 'utf8')).toBe(`[127.0.0.1]:${sshd.port} ${sshd.hostKey}\n`);
    await withConnection({ ...host, hostKeyPolicy: 'strict' }, async () => {});
    await withConnection(host, async () => {});
    expect(readFileSync(file, 'utf8').trim().split('\n')).toHaveLength(1);
  });

  it.each(['rsa', 'ecdsa'] as const)('negotiates the key type that is in known_hosts (%s)', async (hostKeyType) => {
    const both = await startSshd({ hostKeyType });
    try {
      keygen(join(both.folder, 'second'), 'ed25519');
      await withConnection(both.host, async () => {});
    } finally {
      await both.stop();
    }
  });
});

describe('authentication', () => {
  it('lists the keys that were tried when it fails', async () => {
    keygen(join(folder, 'stranger'), 'ed25519');
    const failure = await expectConnectFailure({ identities: [join(folder, 'stranger')] });
    expect(failure.message).toMatch(/SSH login as \S+ was rejected \(tried key .*stranger\)$/);
    expect([failure.phase, failure.code]).toEqual(['auth', 7]);
  });

  it('reports a key that needs a passphrase, and uses the key when the passphrase is supplied', async () => {
    const file = join(folder, 'locked');
    keygen(file, 'ed25519', 'open sesame');
    writeFileSync(
      join(sshd.folder, 'id.pub'),
      readFileSync(join(sshd.folder, 'id.pub'), 'utf8') + readFileSync(`${file}.pub`, 'utf8'),
    );
    const failure = await expectConnectFailure({ identities: [file] });
    expect(failure.message).toContain(`the key file ${file} needs a passphrase`);
    const connect = createConnect({ askSecret: async () => 'open sesame' });
    await (await connect(hostWith({ identities: [file] }))).close();
  });

  it('reports a missing key file and an invalid key file', async () => {
    expect((await expectConnectFailure({ identities: [join(folder, 'missing')] })).message).toContain(
      'no usable key file, SSH agent or password was found',
    );
    const junk = join(folder, 'junk');
    writeFileSync(junk, 'this is no key');
    expect((await expectConnectFailure({ identities: [junk] })).message).toContain('is not a supported private key');
  });

  it('uses ssh-agent, and with IdentitiesOnly offers only the configured keys', async () => {
    const started = execFileSync('ssh-agent', ['-a', join(folder, 'agent.sock')], { encoding: 'utf8' });
    const pid = Number(/SSH_AGENT_PID=(\d+)/.exec(started)?.[1]);
    const env = { ...process.env, SSH_AUTH_SOCK: join(folder, 'agent.sock') };
    try {
      keygen(join(folder, 'extra'), 'ed25519');
      execFileSync('ssh-add', ['-q', join(folder, 'extra')], { env, stdio: 'ignore' });
      execFileSync('ssh-add', ['-q', join(sshd.folder, 'id')], { env, stdio: 'ignore' });
      const withAgent = { agentSocket: env.SSH_AUTH_SOCK, identities: [] };
      await withConnection(hostWith(withAgent), async () => {});
      const named = { ...withAgent, identitiesOnly: true };
      expect((await expectConnectFailure({ ...named, identities: [join(folder, 'extra')] })).code).toBe(7);
    } finally {
      signalProcess(pid);
    }
  });
});

describe('proxies and jump hosts', () => {
  it('connects through a ProxyCommand, and reports its stderr when it fails', async () => {
    const proxyCommand = `socat - TCP:127.0.0.1:${sshd.port}`;
    await withConnection(hostWith({ proxyCommand }), async (connection) => {
      expect((await connection.runScript([{ name: 'x', text: 'echo here' }])).steps[0]?.stdout).toBe('here\n');
    });
    const failure = await expectConnectFailure({ proxyCommand: 'echo sorry, no way >&2; exit 1' });
    expect(failure.message).toContain('cannot connect (via ProxyCommand): sorry, no way');
    expect(failure.code).toBe(4);
    expect((await expectConnectFailure({ proxyCommand: '/no/such/program' })).message).toMatch(
      /not found|No such file/i,
    );
  });

  it('kills a ProxyCommand on abort, even if it ignores EOF', async () => {
    const mark = join(folder, 'proxy.pid');
    const proxyCommand = `sh -c 'echo $$ >${mark}; sleep 300'`;
    const abort = new AbortController();
    const failure = expectFailure(createConnect()(hostWith({ proxyCommand }), { signal: abort.signal }));
    const pid = (): number => Number(existsSync(mark) && readFileSync(mark, 'utf8'));
    await expect.poll(pid).toBeGreaterThan(0);
    abort.abort();
    expect((await failure).code).toBe(130);
    await expect.poll(() => existsSync(`/proc/${pid()}`)).toBe(false);
  });

  it('fails immediately when the ProxyCommand exits during a script', async () => {
    const mark = join(folder, 'socat.pid');
    const proxyCommand = `sh -c 'echo $$ >${mark}; exec socat - TCP:127.0.0.1:${sshd.port}'`;
    await withConnection(hostWith({ proxyCommand }), async (connection) => {
      const work = expectFailure(
        connection.runScript(
          [
            { name: 'first', text: ':' },
            { name: 'second', text: 'sleep 30' },
          ],
          { onStep: () => signalProcess(readFileSync(mark, 'utf8'), 'SIGKILL') },
        ),
      );
      const failure = await work;
      expect(failure).toMatchObject({ phase: 'lost', code: 2, hints: [expect.stringContaining('network')] });
      expect((await expectFailure(connection.upload('/nowhere', Buffer.from('x'), { size: 1 }))).code).toBe(2);
    });
  });

  it("shares one jump host connection, and verifies the jump host's own key", async () => {
    const inner = await startSshd();
    try {
      const jump = hostWith({ name: 'bastion' });
      const connect = createConnect();
      const target = { ...inner.host, jumps: [jump] };
      const connections = await Promise.all(['a', 'b', 'c'].map((name) => connect({ ...target, name })));
      const { steps } = await connections[0]!.runScript([{ name: 'who', text: 'echo $SSH_CONNECTION' }]);
      expect(steps[0]?.stdout).toContain(` ${inner.port}`);
      await Promise.all(connections.map((connection) => connection.close()));
      const untrusted = { ...target, jumps: [{ ...jump, knownHostsFiles: [] }] };
      const failure = await expectFailure(connect(untrusted));
      expect([failure.host, failure.phase]).toEqual(['bastion', 'hostkey']);
      expect(failure.message).toMatch(/^jump host bastion /);
      const closed = await expectFailure(connect({ ...target, port: await freePort() }));
      expect(closed.message).toContain('cannot connect from jump host bastion');
      expect(closed.code).toBe(4);
    } finally {
      await inner.stop();
    }
  });
});

it('reports an authentication failure when the keys exceed MaxAuthTries', async () => {
  const limited = await startSshd({ config: ['MaxAuthTries 2'] });
  onTestFinished(() => limited.stop());
  const identities = ['k1', 'k2', 'k3', 'k4'].map((name) => join(folder, name));
  for (const file of identities) keygen(file, 'ed25519');
  const failure = await expectFailure(createConnect()({ ...limited.host, identities }));
  expect([failure.phase, failure.code, failure.message]).toEqual(['auth', 7, expect.stringContaining('was rejected')]);
});

describe('misbehaving servers', () => {
  it('reports a closed port, an unresolvable name and an unresponsive host', async () => {
    expect((await expectConnectFailure({ port: await freePort() })).message).toContain('connection refused');
    const unknown = await expectConnectFailure({ address: 'no-such-host.invalid' });
    expect([unknown.code, unknown.message]).toEqual([4, expect.stringContaining('cannot resolve the host name')]);
    const silent = await startTcpServer(() => {});
    try {
      const failure = await expectConnectFailure({ port: silent.port }, 300);
      expect([failure.code, failure.message]).toEqual([4, expect.stringContaining('timed out after 0.3 s')]);
    } finally {
      silent.close();
    }
  });

  it.each([
    ['a web server', 'HTTP/1.1 400 Bad Request\r\n\r\n'],
    ['random bytes', Buffer.from(Array.from({ length: 4096 }, (_, index) => (index * 7919) % 251))],
    ['an endless banner', Buffer.alloc(1024 * 1024, 0x41)],
    ['SSH 1', 'SSH-1.5-old\r\n'],
    ['a valid banner followed by garbage', Buffer.concat([Buffer.from('SSH-2.0-x\r\n'), Buffer.alloc(4096, 0xff)])],
  ])('fails with a short one-line message on %s', async (_what, bytes) => {
    const server = await startTcpServer((socket) => socket.end(bytes));
    try {
      const failure = await expectConnectFailure({ port: server.port }, 3000);
      expect(failure.code).toBe(4);
      expect(failure.message.length).toBeLessThan(300);
      expect(failure.message).not.toMatch(/\n/);
    } finally {
      server.close();
    }
  });

  /** Starts a TCP relay to sshd whose connections the test can cut. */
  async function startCuttableRelay(): Promise<{ port: number; cut: () => void; close: () => void }> {
    const links: Socket[] = [];
    const relay = await startTcpServer((socket) => {
      const onward = dial(sshd.port, '127.0.0.1');
      onward.on('error', () => {});
      links.push(socket, onward);
      socket.pipe(onward).pipe(socket);
    });
    const cut = (): void => {
      for (const link of links) link.destroy();
    };
    return { ...relay, cut };
  }

  it('removes the partial file when the connection is cut during an upload', async () => {
    const relay = await startCuttableRelay();
    const path = join(folder, 'cut');
    try {
      const connection = await createConnect()(hostWith({ port: relay.port }));
      const size = 64 * 1024 * 1024;
      let fileExisted = false;
      const failure = await expectFailure(
        connection.upload(path, Buffer.alloc(size), {
          size,
          onProgress: (sent) => {
            if (sent < 4 * 1024 * 1024) return;
            fileExisted ||= existsSync(path);
            relay.cut();
          },
        }),
      );
      expect([failure.phase, fileExisted]).toEqual(['lost', true]);
      await expect.poll(() => existsSync(path), { timeout: 10_000 }).toBe(false);
      await connection.close();
    } finally {
      relay.close();
    }
  });

  it('starts no further step after the connection is cut', async () => {
    const relay = await startCuttableRelay();
    const markerPath = (name: string): string => join(folder, `steps-${name}`);
    try {
      const connection = await createConnect()(hostWith({ port: relay.port }));
      const run = expectFailure(
        connection.runScript([
          {
            name: 'runs',
            text: `echo $$ >${markerPath('pid.new')}; mv ${markerPath('pid.new')} ${markerPath('pid')}; sleep 0.5; : >${markerPath('first')}`,
          },
          { name: 'never', text: `: >${markerPath('second')}` },
        ]),
      );
      await expect.poll(() => existsSync(markerPath('pid'))).toBe(true);
      const pid = readFileSync(markerPath('pid'), 'utf8').trim();
      relay.cut();
      await run;
      await expect.poll(() => existsSync(`/proc/${pid}`), { timeout: 10_000 }).toBe(false);
      expect([existsSync(markerPath('first')), existsSync(markerPath('second'))]).toEqual([true, false]);
      await connection.close();
    } finally {
      relay.close();
    }
  });

  it('fails immediately when the connection is cut during a script', async () => {
    const relay = await startCuttableRelay();
    try {
      const connection = await createConnect()(hostWith({ port: relay.port }));
      const run = expectFailure(
        connection.runScript(
          [
            { name: 'before', text: 'echo before' },
            { name: 'long', text: 'sleep 30' },
          ],
          {
            onStep: relay.cut,
          },
        ),
      );
      const failure = await run;
      expect([failure.code, failure.phase]).toEqual([2, 'lost']);
      expect((await expectFailure(connection.open(['true']))).phase).toBe('lost');
      await connection.close();
    } finally {
      relay.close();
    }
  });
});

describe('files and streams', () => {
  it('uploads with the requested mode and reports progress', async () => {
    const bytes = Buffer.from(Array.from({ length: 300_000 }, (_, index) => index % 256));
    const path = join(folder, 'uploaded');
    const progress: number[] = [];
    await withConnection(sshd.host, (connection) =>
      connection.upload(path, bytes, { size: bytes.length, mode: 0o755, onProgress: (sent) => progress.push(sent) }),
    );
    expect(readFileSync(path).equals(bytes)).toBe(true);
    expect(progress.at(-1)).toBe(bytes.length);
  });

  it('removes the partial file when the disk is full, and names the host and path', { tags: ['hosts'] }, async () => {
    const small = join(folder, 'small');
    mkdirSync(small);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'none', small]);
    onTestFinished(() => void execFileSync('umount', [small]));
    const failure = await withConnection(sshd.host, (connection) =>
      expectFailure(connection.upload(join(small, 'release'), Buffer.alloc(1024 * 1024), { size: 1024 * 1024 })),
    );
    expect(failure.message).toMatch(/^h1 .*cannot upload \S+small\/release: .*No space left on device$/);
    expect(readdirSync(small)).toEqual([]);
  });

  it('removes a truncated upload, and never overwrites a file', async () => {
    const short = join(folder, 'short');
    const failure = await withConnection(sshd.host, (c) =>
      expectFailure(c.upload(short, Buffer.from('abc'), { size: 4 })),
    );
    expect(failure.message).toContain('received only 3 of 4 bytes');
    expect(existsSync(short)).toBe(false);
    const kept = join(folder, 'kept');
    writeFileSync(kept, 'old');
    await withConnection(sshd.host, (c) => expectFailure(c.upload(kept, Buffer.from('new'), { size: 3 })));
    expect(readFileSync(kept, 'utf8')).toBe('old');
  });

  it('reports an unreadable upload source, and leaves no file', async () => {
    const path = join(folder, 'from-nowhere');
    const failure = await withConnection(sshd.host, (c) =>
      expectFailure(c.upload(path, createReadStream(join(folder, 'no such file')), { size: 10 })),
    );
    expect(failure.message).toMatch(/cannot upload \S+from-nowhere: ENOENT/);
    await expect.poll(() => existsSync(path)).toBe(false);
  });

  it('streams to and from a remote program, and reports its failure', async () => {
    await withConnection(sshd.host, async (connection) => {
      const echo = await connection.open(['cat']);
      echo.end('there and back');
      expect(await text(echo)).toBe('there and back');
      const failing = await connection.open(['sh', '-c', 'echo partly; echo because >&2; exit 4']);
      const failure = await expectFailure(text(failing));
      expect(failure.message).toMatch(/exited with code 4: because$/);
    });
  });
});

describe('the agent client over SSH', () => {
  it('reaches the control socket through a relay program', async () => {
    const socket = join(folder, 'control.sock');
    const server = createHttpServer((request, response) => response.end(JSON.stringify({ asked: request.url })));
    await new Promise<void>((resolve) => server.listen(socket, resolve));
    try {
      await withConnection(sshd.host, async (connection) => {
        const through = (to: string) =>
          new AgentClient('lb1', { open: (_argv, o) => connection.open(['socat', '-', `UNIX:${to}`], o) });
        expect(await through(socket).request('GET', '/v1/x')).toEqual({ status: 200, json: { asked: '/v1/x' } });
        const absent = await through('/nowhere')
          .request('GET', '/')
          .catch((error: unknown) => error);
        expect(absent).toMatchObject({ code: 2, message: expect.stringContaining('lb1: the agent is not running') });
      });
    } finally {
      server.close();
    }
  });
});

async function text(stream: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

describe('concurrent connections', () => {
  it('keeps the output of 20 connections separate', async () => {
    const connect = createConnect();
    const names = Array.from({ length: 20 }, (_, index) => `h${index}`);
    const outputs = names.map(async (name) => {
      const connection = await connect(hostWith({ name }));
      const { steps } = await connection.runScript([{ name: 'name', text: `echo ${name}` }]);
      await connection.close();
      return steps[0]?.stdout;
    });
    expect(await Promise.all(outputs)).toEqual(names.map((name) => `${name}\n`));
  });
});
