/** An authenticated SSH connection over ssh2. It classifies handshake failures and opens channels with a timeout. */
import type { Duplex, Readable } from 'node:stream';
import ssh2, { type Client, type ClientChannel } from 'ssh2';
import type { ResolvedHost } from './connection.ts';
import type { ConnectionFailure } from './connection-failure.ts';
import { NOT_ALLOWED_ANSWER } from './failure-details.ts';
import { HOST_KEY_PHASE, type HostKeyCheck } from './host-keys.ts';
import { KEEPALIVE_INTERVAL_MS, watchForDeadConnection } from './keepalive.ts';
import type { Login } from './login.ts';
import { createConnectionFailure } from './open-tcp-or-proxy.ts';
import { type WaitLimits, waitFor } from './wait-for-event.ts';

/** A stream for the stdin and stdout of a running program. The `close` event carries the program's exit status. */
export type Channel = Duplex & { readonly stderr: Readable };

export interface Session {
  readonly host: ResolvedHost;
  exec(command: string, limits: WaitLimits): Promise<Channel>;
  /** Opens a TCP stream from this host to another, for ProxyJump. */
  forward(address: string, port: number, limits: WaitLimits): Promise<Duplex>;
  /** The reason why the connection was lost, or undefined while it is open. */
  readonly lost: ConnectionFailure | undefined;
  /**
   * Registers a callback that is called once if the connection is lost. Closing the connection with `end` does not
   * trigger the callback.
   */
  onLost(listener: (failure: ConnectionFailure) => void): () => void;
  end(): Promise<void>;
}

/**
 * The keepalive options for ssh2. They make ssh2 send keepalives but never drop the connection, because
 * watchForDeadConnection decides when the connection is dead.
 */
const KEEPALIVE = { keepaliveInterval: KEEPALIVE_INTERVAL_MS, keepaliveCountMax: Number.MAX_SAFE_INTEGER };

/**
 * Performs the SSH handshake and the login over an open stream, and returns the session.
 * @param getProxyStderr - returns the stderr of the ProxyCommand, for error messages
 */
export async function openSession(
  host: ResolvedHost,
  stream: Duplex,
  keys: HostKeyCheck,
  login: Login,
  limits: WaitLimits,
  getProxyStderr: () => string = () => '',
): Promise<Session> {
  const client = new ssh2.Client();
  // Ignore repeated errors. ssh2 emits some errors twice, or after the connection is closed. Other listeners handle the
  // first error.
  client.on('error', () => {});
  try {
    if (stream.destroyed)
      throw classifyHandshakeError(host, createClosedError(stream.errored), login, false, getProxyStderr());
    await handshake(client, host, stream, keys, login, limits, getProxyStderr);
  } catch (error) {
    client.destroy();
    stream.destroy();
    throw error;
  }
  return createSession(client, host, stream);
}

function handshake(
  client: Client,
  host: ResolvedHost,
  stream: Duplex,
  keys: HostKeyCheck,
  login: Login,
  limits: WaitLimits,
  getProxyStderr: () => string,
): Promise<void> {
  let hostKeyFailure: ConnectionFailure | undefined;
  let handshakeDone = false;
  let isNotAllowed = false;
  return waitFor<void>(
    limits,
    (reason) => hostKeyFailure ?? createConnectionFailure(host, 'connect', reason),
    (resolve, reject) => {
      client.once('handshake', () => {
        handshakeDone = true;
      });
      const onError = (error: Error & { level?: string }): void => {
        // After an error of the SSH agent, ssh2 continues with the next key.
        if (error.level === 'agent') return;
        if (isNotAllowed) reject(createConnectionFailure(host, 'connect', { kind: 'not-allowed' }, error));
        else reject(hostKeyFailure ?? classifyHandshakeError(host, error, login, handshakeDone, getProxyStderr()));
      };
      const onClose = (): void => onError(createClosedError(null));
      client.once('ready', resolve).on('error', onError).once('close', onClose);
      client.connect({
        sock: stream,
        username: host.user,
        algorithms: {
          serverHostKey: keys.algorithms,
          kex: restrictAlgorithms(host.algorithms?.kex),
          cipher: restrictAlgorithms(host.algorithms?.cipher),
          hmac: restrictAlgorithms(host.algorithms?.hmac),
        },
        hostVerifier: (key: Buffer): boolean => {
          const reason = keys.check(key);
          if (reason !== null) hostKeyFailure = createConnectionFailure(host, HOST_KEY_PHASE, reason);
          return reason === null;
        },
        authHandler: login.handler,
        // Disable the timeout of ssh2. waitFor enforces the timeout instead, so that the error message is consistent.
        readyTimeout: 0,
        ...KEEPALIVE,
      });
      stream.prependOnceListener('data', (first: Buffer) => {
        isNotAllowed = String(first).startsWith(NOT_ALLOWED_ANSWER);
      });
      return () => client.off('error', onError).off('close', onClose).off('ready', resolve);
    },
  );
}

/**
 * Returns the ssh2 option that removes the default algorithms that are not in `allowed`. The cast is needed because
 * ssh2's type definitions do not allow a pattern.
 */
function restrictAlgorithms(allowed: readonly string[] = ['*']): [] {
  const toSource = (patterns: readonly string[]): string =>
    patterns
      .map((pattern) => pattern.replace(/[^\w*?]/g, '\\$&').replace(/[*?]/g, (sign) => (sign === '*' ? '.*' : '.')))
      .join('|');
  const excluded = allowed.filter((pattern) => pattern.startsWith('!')).map((pattern) => pattern.slice(1));
  return { remove: [new RegExp(`^(?!(?:${toSource(allowed)})$)|^(?:${toSource(excluded)})$`)] } as unknown as [];
}

function createClosedError(error: Error | null): Error & { level: string } {
  return Object.assign(new Error('connection closed', { cause: error ?? undefined }), { level: 'closed' });
}

function classifyHandshakeError(
  host: ResolvedHost,
  error: Error & { level?: string },
  login: Login,
  handshakeDone: boolean,
  proxyStderr: string,
): ConnectionFailure {
  // Treat a disconnect that mentions authentication as a failed login too. When MaxAuthTries is exceeded, the server
  // disconnects instead of rejecting the attempt.
  if (error.level === 'client-authentication' || (handshakeDone && /authentication/i.test(error.message))) {
    const unusable = login.unusable.find(({ needsPassphrase }) => needsPassphrase || login.tried.length === 0);
    if (unusable && !login.tried.includes('password'))
      return createConnectionFailure(host, 'auth', { kind: 'key-unusable', ...unusable }, error);
    return createConnectionFailure(host, 'auth', { kind: 'auth-refused', user: host.user, tried: login.tried }, error);
  }
  if (error.level === 'handshake' && /no matching/i.test(error.message)) {
    return createConnectionFailure(host, 'connect', { kind: 'algorithms' }, error);
  }
  if (host.proxyCommand !== null && !handshakeDone) {
    return createConnectionFailure(
      host,
      'connect',
      { kind: 'proxy', command: host.proxyCommand, stderr: proxyStderr.trim() },
      error,
    );
  }
  if (error.level === 'closed') return createConnectionFailure(host, 'connect', { kind: 'closed' }, error);
  const kind = error.level === 'protocol' || error.level === 'handshake' ? 'not-ssh' : 'other';
  return createConnectionFailure(host, 'connect', { kind }, error);
}

function createSession(client: Client, host: ResolvedHost, stream: Duplex): Session {
  let lost: ConnectionFailure | undefined;
  let ended = false;
  const listeners = new Set<(failure: ConnectionFailure) => void>();
  const markLost = (cause?: Error): void => {
    if (lost) return;
    lost = createConnectionFailure(host, 'lost', { kind: 'closed' }, cause);
    if (ended) return;
    for (const listener of listeners) listener(lost);
  };
  client.once('error', markLost).once('close', () => markLost());
  watchForDeadConnection(stream, () => client.destroy());
  const openChannel = <T extends Duplex>(
    limits: WaitLimits,
    begin: (done: (error: Error | undefined, channel: T) => void) => void,
  ): Promise<T> =>
    waitFor<T>(
      limits,
      (reason) => createConnectionFailure(host, 'channel', reason),
      (resolve, reject) => {
        let settled = false;
        const fail = (error: unknown): void =>
          reject(lost ?? createConnectionFailure(host, 'channel', { kind: 'other' }, error));
        listeners.add(reject);
        // Catch exceptions here, because ssh2 throws synchronously if its socket is no longer writable.
        try {
          begin((error, channel) => {
            if (error) fail(error);
            else if (settled) channel.destroy();
            else resolve(channel);
          });
        } catch (error) {
          fail(error);
        }
        return () => {
          settled = true;
          listeners.delete(reject);
        };
      },
    );
  return {
    host,
    exec: (command, limits) => openChannel<ClientChannel>(limits, (done) => client.exec(command, done)),
    forward: (address, port, limits) =>
      openChannel<ClientChannel>(limits, (done) => client.forwardOut('127.0.0.1', 0, address, port, done)),
    get lost() {
      return lost;
    },
    onLost(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    async end() {
      ended = true;
      if (lost) return;
      await disconnect(client, stream);
    },
  };
}

/** How long to wait before closing the stream, so that a ProxyCommand can forward the SSH disconnect message. */
const PROXY_FLUSH_MS = 5;

/**
 * Sends the SSH disconnect message and waits until it has been written to the stream. To save about 25 ms, the function
 * does not wait for the remote host to close its side.
 */
function disconnect(client: Client, stream: Duplex): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      stream.destroy();
      resolve();
    };
    const timer = setTimeout(finish, 1000);
    client.once('close', finish);
    stream.once('finish', () => setTimeout(finish, PROXY_FLUSH_MS));
    client.end();
  });
}
