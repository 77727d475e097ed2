/** The entry point of the SSH transport: connects, verifies the host key, logs in and returns the connection. */
import type { Duplex } from 'node:stream';
import { createSemaphore, type Semaphore } from '../../../model/semaphore.ts';
import type { Connect, Connection, ConnectOptions, HostConnection } from './connection.ts';
import { ConnectionFailure } from './connection-failure.ts';
import { createHostKeyVerifier, type HostKeyVerifier } from './host-keys.ts';
import { launch } from './launch-program.ts';
import type { AskPassphrase, Keyring, Login } from './login.ts';
import { createConnectionFailure, type DialResult, dialProxy, dialTcp } from './open-tcp-or-proxy.ts';
import { createProgramStream } from './remote-stdio-stream.ts';
import { createRootShell } from './root-shell.ts';
import type { Session } from './session.ts';
import { upload } from './upload.ts';
import { type WaitLimits, waitFor } from './wait-for-event.ts';

export interface TransportOptions {
  /**
   * The maximum number of concurrent SSH handshakes. A limit is needed because each handshake costs 8 ms of local CPU
   * time, and sshd drops connections beyond MaxStartups.
   * @default 25
   */
  readonly handshakes?: number;
  readonly askPassphrase?: AskPassphrase;
}

const CONNECT_TIMEOUT_MS = 20_000;
const OPEN_TIMEOUT_MS = 15_000;

/**
 * How long a new connection may wait for the private keys to load, which can include a passphrase prompt. After a
 * longer wait, lvsctl reconnects before logging in, because sshd closes connections that have not logged in within two
 * minutes (LoginGraceTime).
 */
const REDIAL_AFTER_MS = 60_000;

/** State shared by all SSH connections of one lvsctl command. */
interface Transport {
  readonly keys: HostKeyVerifier;
  /** The private keys. The keyring is created when a key is first needed. */
  keyring: Keyring | undefined;
  readonly askPassphrase: AskPassphrase | undefined;
  readonly handshakes: Semaphore;
  /**
   * The SSH sessions to jump hosts, keyed by the chain of jump hosts. All target hosts behind the same chain share one
   * session.
   */
  readonly bastions: Map<string, Bastion>;
}

interface Bastion {
  readonly connected: Promise<SessionLease>;
  users: number;
}

/**
 * Creates the `connect` function for one run of lvsctl. Key files and known_hosts are read only once, and all
 * connections share the sessions to jump hosts.
 */
export function createConnect(options: TransportOptions = {}): Connect {
  const transport: Transport = {
    keys: createHostKeyVerifier(),
    keyring: undefined,
    askPassphrase: options.askPassphrase,
    handshakes: createSemaphore(options.handshakes ?? 25),
    bastions: new Map(),
  };
  return async (host, connectOptions = {}) => {
    if (host.isUnmanaged) throw new Error(`${host.name}: lvsctl never logs in to this host, because it is unmanaged`);
    return createConnection(await acquireSession(transport, host, connectOptions));
  };
}

interface SessionLease {
  readonly session: Session;
  readonly release: () => Promise<void>;
}

async function acquireSession(
  transport: Transport,
  host: HostConnection,
  options: ConnectOptions,
): Promise<SessionLease> {
  const limits = { signal: options.signal, timeoutMs: options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS };
  const bastion = host.jumps.length > 0 ? await acquireBastion(transport, host, options) : undefined;
  const release = async (): Promise<void> => bastion?.release();
  try {
    const session = await transport.handshakes.run(
      () => logIn(transport, host, limits, bastion?.session),
      options.signal,
    );
    return { session, release };
  } catch (error) {
    await release();
    if (error instanceof ConnectionFailure) throw error;
    const stopped = options.signal?.aborted || (error instanceof Error && error.name === 'AbortError');
    throw createConnectionFailure(host, 'connect', stopped ? { kind: 'aborted' } : { kind: 'other' }, error);
  }
}

async function logIn(
  transport: Transport,
  host: HostConnection,
  limits: WaitLimits,
  jumpSession: Session | undefined,
): Promise<Session> {
  if (host.isLocal) {
    const { openLocalSession } = await import('./local-session.ts');
    return openLocalSession(host);
  }
  if (host.openssh !== undefined) {
    const { openSystemSession } = await import('./openssh-session.ts');
    return openSystemSession(host, transport.askPassphrase !== undefined, limits);
  }
  const startedAt = performance.now();
  let dialled = startDial(host, limits, jumpSession);
  try {
    // Load ssh2 (60 ms) and read the keys while the connection is being established.
    const [{ openSession }, keyCheck, login] = await Promise.all([
      import('./session.ts'),
      transport.keys.forHost(host),
      loadCredentials(transport, host),
    ]);
    if (performance.now() - startedAt > REDIAL_AFTER_MS) {
      abortDial(dialled);
      dialled = startDial(host, limits, jumpSession);
    }
    const { stream, stderr } = await dialled;
    const session = await openSession(host, stream, keyCheck, login, limits, stderr);
    await keyCheck.learn().catch((error: NodeJS.ErrnoException) => {
      throw createConnectionFailure(host, 'hostkey', {
        kind: 'file',
        file: host.knownHostsFiles[0] ?? '',
        why: error.code ?? error.message,
      });
    });
    return session;
  } catch (error) {
    abortDial(dialled);
    throw error;
  }
}

async function loadCredentials(transport: Transport, host: HostConnection): Promise<Login> {
  const { createKeyring, createLogin } = await import('./login.ts');
  transport.keyring ??= createKeyring(transport.askPassphrase);
  return createLogin(host, transport.keyring);
}

/**
 * Starts to open the stream to the host, and returns a promise that the caller can await later. If the attempt fails
 * before then, no unhandled rejection occurs, and the later `await` still receives the error.
 */
function startDial(host: HostConnection, limits: WaitLimits, jumpSession: Session | undefined): Promise<DialResult> {
  const dialled = dial(host, limits, jumpSession);
  dialled.catch(() => {});
  return dialled;
}

async function dial(host: HostConnection, limits: WaitLimits, jumpSession: Session | undefined): Promise<DialResult> {
  const dialled =
    host.proxyCommand !== null && !jumpSession
      ? dialProxy(host.proxyCommand)
      : {
          stream: await (jumpSession ? dialViaJumpHost(jumpSession, host, limits) : dialTcp(host, limits)),
          stderr: () => '',
        };
  // Add an empty error handler, so that an early error does not crash the process. The SSH session still notices the
  // failure later, because the error destroys the stream.
  dialled.stream.on('error', () => {});
  return dialled;
}

function abortDial(dialled: Promise<DialResult>): void {
  dialled.then(
    ({ stream }) => stream.destroy(),
    () => {},
  );
}

async function dialViaJumpHost(jumpSession: Session, host: HostConnection, limits: WaitLimits): Promise<Duplex> {
  try {
    return await jumpSession.forward(host.address, host.port, limits);
  } catch (error) {
    if (error instanceof ConnectionFailure && error.facts.reason.kind !== 'other') throw error;
    throw createConnectionFailure(host, 'connect', { kind: 'no-way', through: jumpSession.host.name }, error);
  }
}

/**
 * Returns the shared SSH session to the last jump host on the way to `host`. The session is closed when no connection
 * uses it any more.
 */
async function acquireBastion(
  transport: Transport,
  host: HostConnection,
  options: ConnectOptions,
): Promise<SessionLease> {
  const last = host.jumps.at(-1);
  if (!last) throw new RangeError('no jump host');
  const routeKey = host.jumps.map(({ user, address, port }) => `${user}@${address}:${port}`).join(',');
  const timeoutMs = options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS;
  const bastion = transport.bastions.get(routeKey) ?? {
    // Pass no abort signal. Several connections share this session, so aborting one connection must not close the
    // session.
    connected: acquireSession(transport, { ...last, jumps: host.jumps.slice(0, -1) }, { connectTimeoutMs: timeoutMs }),
    users: 0,
  };
  transport.bastions.set(routeKey, bastion);
  bastion.users += 1;
  const release = async (): Promise<void> => {
    bastion.users -= 1;
    if (bastion.users > 0) return;
    if (transport.bastions.get(routeKey) === bastion) transport.bastions.delete(routeKey);
    await bastion.connected.then(closeLease, () => {});
  };
  try {
    const limits = { signal: options.signal, timeoutMs: timeoutMs * host.jumps.length + 1000 };
    const { session } = await waitFor<SessionLease>(
      limits,
      (reason) => createConnectionFailure(host, 'connect', reason),
      (resolve, reject) => {
        bastion.connected.then(resolve, reject);
        return () => {};
      },
    );
    return { session, release };
  } catch (error) {
    void release();
    throw error;
  }
}

async function closeLease({ session, release }: SessionLease): Promise<void> {
  await session.end();
  await release();
}

function createConnection({ session, release }: SessionLease): Connection {
  const shell = createRootShell(session);
  let closing: Promise<void> | undefined;
  return {
    host: session.host,
    runScript: (steps, options = {}) => shell.run(steps, options),
    upload: (path, source, options) => upload(session, path, source, options),
    async open(argv, { signal, timeoutMs = OPEN_TIMEOUT_MS, become = true } = {}) {
      return createProgramStream(session, await launch(session, argv, { asRoot: become, signal, timeoutMs }));
    },
    close() {
      closing ??= (async () => {
        shell.end();
        await closeLease({ session, release });
      })();
      return closing;
    },
  };
}
