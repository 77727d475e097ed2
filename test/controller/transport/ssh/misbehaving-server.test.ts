/** Tests the transport against an ssh2 server, which can be made to misbehave in ways that sshd does not. */
import ssh2, { type AuthContext, type ServerChannel, type Connection as ServerConnection } from 'ssh2';
import { afterEach, describe, expect, it } from 'vitest';
import { createConnect } from '../../../../src/controller/transport/ssh/connect.ts';
import type { Connection, ResolvedHost } from '../../../../src/controller/transport/ssh/connection.ts';
import { ConnectionFailure } from '../../../../src/controller/transport/ssh/connection-failure.ts';
import type { ConnectionPhase } from '../../../../src/controller/transport/ssh/failure-details.ts';

const HOST_KEY = ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256 });

interface Behaviour {
  readonly login?: (context: AuthContext, client: ServerConnection) => void;
  /** Called when a program is started. If unset, the server never responds. */
  readonly exec?: (accept: () => ServerChannel, reject: () => void, client: ServerConnection) => void;
  readonly refuseSessions?: true;
}

const cleanups: (() => void)[] = [];

afterEach(() => {
  for (const end of cleanups.splice(0)) end();
});

function serve({ login = (context) => context.accept(), exec, refuseSessions }: Behaviour): Promise<ResolvedHost> {
  const clients = new Set<ServerConnection>();
  const server = new ssh2.Server({ hostKeys: [HOST_KEY.private] }, (client) => {
    clients.add(client);
    client.on('error', () => {});
    client.on('authentication', (context) => login(context, client));
    client.on('session', (accept, reject) => {
      if (refuseSessions) reject();
      else accept().on('exec', (run, refuse) => exec?.(run, refuse, client));
    });
  });
  cleanups.push(() => {
    server.close();
    for (const client of clients) client.end();
  });
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const listening = server.address();
      resolve({
        name: 'h1',
        address: '127.0.0.1',
        port: typeof listening === 'object' && listening ? listening.port : 0,
        user: 'u',
        identities: [],
        identitiesOnly: false,
        agentSocket: null,
        password: 'secret',
        proxyCommand: null,
        jumps: [],
        knownHostsFiles: [],
        hostKeyName: 'h1',
        hostKeyPolicy: 'off',
        become: 'none',
        becomePassword: null,
      });
    });
  });
}

async function expectFailure(work: Promise<unknown>): Promise<ConnectionFailure> {
  const error = await work.catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(ConnectionFailure);
  return error as ConnectionFailure;
}

async function connectTo(behaviour: Behaviour): Promise<Connection> {
  const connection = await createConnect()(await serve(behaviour));
  cleanups.unshift(() => void connection.close());
  return connection;
}

/**
 * Doubles the timeout until it expires in the expected phase, because a busy machine may need longer to reach that
 * phase.
 */
async function expectTimeoutInPhase(
  work: (timeoutMs: number) => Promise<unknown>,
  phase: ConnectionPhase,
): Promise<void> {
  let timeoutMs = 100;
  await expect
    .poll(
      async () => {
        timeoutMs *= 2;
        return (await expectFailure(work(timeoutMs))).phase;
      },
      { timeout: 15_000 },
    )
    .toBe(phase);
}

const NOTHING = [{ name: 'nothing', text: ':' }];

describe('handles a server that', () => {
  it('rejects the login', async () => {
    const host = await serve({ login: (context) => context.reject() });
    const error = await expectFailure(createConnect()(host));
    expect(error.message).toMatch(/SSH login as u was rejected \(tried password, keyboard-interactive\)$/);
  });

  it('uses keyboard-interactive authentication', async () => {
    const host = await serve({
      login: (context) => {
        if (context.method !== 'keyboard-interactive') return context.reject(['keyboard-interactive']);
        context.prompt([{ prompt: 'Password: ', echo: false }], (answers) => {
          if (answers[0] === 'secret') context.accept();
          else context.reject();
        });
      },
    });
    await (await createConnect()(host)).close();
  });

  it('disconnects during the login', async () => {
    const host = await serve({ login: (_context, client) => client.end() });
    expect((await expectFailure(createConnect()(host))).code).toBe(4);
  });

  it('never responds to the login', async () => {
    const host = await serve({ login: () => {} });
    expect((await expectFailure(createConnect()(host, { connectTimeoutMs: 200 }))).message).toContain(
      'timed out after 0.2 s',
    );
  });

  it('rejects channels', async () => {
    const connection = await connectTo({ refuseSessions: true });
    expect(await expectFailure(connection.open(['true']))).toMatchObject({ phase: 'channel', code: 2 });
  });

  it('rejects exec requests', async () => {
    const connection = await connectTo({ exec: (_accept, reject) => reject() });
    expect(await expectFailure(connection.runScript(NOTHING))).toMatchObject({ phase: 'channel', code: 2 });
  });

  it('never starts the program', async () => {
    const connection = await connectTo({});
    expect((await expectFailure(connection.open(['true'], { timeoutMs: 100 }))).phase).toBe('channel');
    const started = await connectTo({ exec: (accept) => void accept() });
    await expectTimeoutInPhase((timeoutMs) => started.runScript(NOTHING, { timeoutMs }), 'become');
  });

  it('ends the program immediately, with an exit code or a signal', async () => {
    const exits = await connectTo({
      exec: (accept) => {
        const channel = accept();
        channel.stderr.write('not today\n');
        channel.exit(3);
        channel.end();
      },
    });
    expect((await expectFailure(exits.runScript(NOTHING))).message).toMatch(/exited with code 3: not today$/);
    const killed = await connectTo({
      exec: (accept) => {
        const channel = accept();
        channel.exit('KILL');
        channel.end();
      },
    });
    expect((await expectFailure(killed.open(['true']))).message).toMatch(/was killed$/);
  });

  it('disconnects while a program starts', async () => {
    const connection = await connectTo({ exec: (_accept, _reject, client) => client.end() });
    expect((await expectFailure(connection.open(['true']))).phase).toBe('lost');
  });

  it('sends endless output before the program starts', async () => {
    const connection = await connectTo({
      exec: (accept) => {
        const channel = accept();
        const flood = (): void => {
          while (!channel.destroyed && channel.write(Buffer.alloc(32_768, 0x78)));
          channel.once('drain', flood);
        };
        flood();
      },
    });
    await expectTimeoutInPhase((timeoutMs) => connection.open(['true'], { timeoutMs }), 'become');
  });
});
