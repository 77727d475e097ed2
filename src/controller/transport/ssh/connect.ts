/** The entry point of the SSH transport: connects, verifies the host key, logs in and returns the connection. */
import type { Duplex } from 'node:stream';
import { createSemaphore, type Semaphore } from '../../../model/semaphore.ts';
import type { Connect, Connection, ConnectOptions, HostConnection, ResolvedHost } from './connection.ts';
import { ConnectionFailure } from './connection-failure.ts';
import { createHostKeyVerifier, type HostKeyVerifier } from './host-keys.ts';
import { listAgentKeys } from './key-files.ts';
import { launch } from './launch-program.ts';
import type { Keyring, Login } from './login.ts';
import { createHostLookups, createSettingsFailure, type HostLookups } from './look-up-host.ts';
import { createConnectionFailure, type DialResult, dialProxy, dialTcp } from './open-tcp-or-proxy.ts';
import { getGatewayKey, isFromGateway, RejectedLogins } from './rejected-logins.ts';
import { createProgramStream } from './remote-stdio-stream.ts';
import { resolveHost } from './resolve-host.ts';
import { createRootShell } from './root-shell.ts';
import { type AskSecret, createSecretPrompts, type SecretPrompts } from './secret-prompts.ts';
import type { Session } from './session.ts';
import { readSshEnvironment } from './ssh-environment.ts';
import { canUseSystemSsh, hasOpenMaster, isWorthSystemSsh, needsSystemSsh } from './ssh2-gaps.ts';
import { upload } from './upload.ts';
import { type WaitLimits, waitFor } from './wait-for-event.ts';

export interface TransportOptions {
  /**
   * The maximum number of concurrent SSH handshakes. A limit is needed because each handshake costs 8 ms of local CPU
   * time, and sshd drops connections beyond MaxStartups.
   * @default 25
   */
  readonly handshakes?: number;
  /** Asks for passphrases, passwords and one-time codes. Omitted if there is no terminal. */
  readonly askSecret?: AskSecret;
  /** Shows a request of ssh(1), such as the one to touch a security key. */
  readonly notify?: (text: string) => void;
  readonly lookups?: HostLookups;
}

const CONNECT_TIMEOUT_MS = 20_000;
const OPEN_TIMEOUT_MS = 15_000;
/** Below sshd's default MaxStartups of 10. */
const MAX_JUMP_LOGINS = 8;

/** State shared by all SSH connections of one lvsctl command. */
interface Transport {
  readonly keys: HostKeyVerifier;
  /** The private keys. The keyring is created when a key is first needed. */
  keyring: Keyring | undefined;
  readonly prompts: SecretPrompts;
  readonly notify: (text: string) => void;
  readonly lookups: HostLookups;
  /** The hosts and jump hosts to which ssh2 could not log in. A later connection does not repeat that attempt. */
  readonly systemSshHosts: Set<string>;
  readonly logins: RejectedLogins;
  readonly handshakes: Semaphore;
  readonly jumpLogins: Semaphore;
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
  const prompts = createSecretPrompts(options.askSecret);
  const transport: Transport = {
    keys: createHostKeyVerifier(),
    keyring: undefined,
    prompts,
    logins: new RejectedLogins(() => prompts.wasOpenWithin(CONNECT_TIMEOUT_MS)),
    notify: options.notify ?? (() => {}),
    lookups: options.lookups ?? createHostLookups(readSshEnvironment()),
    systemSshHosts: new Set(),
    handshakes: createSemaphore(options.handshakes ?? 25),
    jumpLogins: createSemaphore(MAX_JUMP_LOGINS),
    bastions: new Map(),
  };
  return async (host, connectOptions = {}) => {
    if (host.isUnmanaged) throw new Error(`${host.name}: lvsctl never logs in to this host, because it is unmanaged`);
    if (host.unusable) throw createSettingsFailure(host, host.unusable);
    try {
      const resolved = await prepareHost(transport, host, connectOptions.signal);
      const open = () => openRoute(transport, resolved, connectOptions);
      return createConnection(await transport.logins.guardLogin(resolved, open));
    } catch (error) {
      transport.lookups.forget();
      throw error;
    }
  };
}

interface SessionLease {
  readonly session: Session;
  readonly release: () => Promise<void>;
}

/** Applies ssh_config, unless the caller has already done that, and reads the password for sudo. */
function prepareHost(
  transport: Transport,
  host: HostConnection,
  signal: AbortSignal | undefined,
): Promise<ResolvedHost> {
  const prepare = async (): Promise<ResolvedHost> => {
    const resolved = 'jumps' in host ? (host as ResolvedHost) : await resolveHost(host, transport.lookups);
    if (resolved.become === 'none' || host.readBecomePassword === undefined) return resolved;
    return host.readBecomePassword().then(
      (becomePassword) => ({ ...resolved, becomePassword }),
      (error: Error) => ({ ...resolved, becomePasswordError: error.message }),
    );
  };
  // Each step has its own timeout, so only the signal ends this wait.
  return waitFor<ResolvedHost>(
    { signal, timeoutMs: CONNECT_TIMEOUT_MS, shouldExtend: () => true },
    (reason) => new ConnectionFailure({ host: host.name, target: host.address ?? host.name, phase: 'resolve', reason }),
    (resolve, reject) => {
      prepare().then(
        (own) => resolve({ ...own, guardBecome: (start) => transport.logins.guardBecome(own, start) }),
        reject,
      );
      return () => {};
    },
  );
}

/** Logs in with ssh2. If the host or one of its jump hosts needs something that ssh2 lacks, ssh(1) takes the route. */
async function openRoute(transport: Transport, host: ResolvedHost, options: ConnectOptions): Promise<SessionLease> {
  const { logins, systemSshHosts } = transport;
  const openWithSsh2 = (): Promise<SessionLease> => {
    const open = () => acquireSession(transport, host, options);
    // ssh2 shares one session to the jump hosts, but each ProxyCommand logs in by itself.
    return host.jumps.length > 0 ? open() : logins.guardGateway(host, open);
  };
  if (!canUseSystemSsh(host)) return openWithSsh2();
  const usesOpenMaster = await hasOpenMaster(host, transport.lookups.environment.variables);
  if (usesOpenMaster || (await routeNeedsSystemSsh(transport, host)))
    return openWithSystemSsh(transport, host, options, usesOpenMaster);
  try {
    return await openWithSsh2();
  } catch (error) {
    if (!isWorthSystemSsh(error)) throw error;
    systemSshHosts.add((isFromGateway(host, error) && getGatewayKey(host)) || host.name);
    return openWithSystemSsh(transport, host, options, false).catch((second: unknown) => {
      // If both logins are rejected, ssh2's failure says more: it lists the keys.
      const isSame = second instanceof ConnectionFailure && second.phase === 'auth' && second.host === error.host;
      throw error.phase === 'auth' && isSame ? error : second;
    });
  }
}

async function routeNeedsSystemSsh({ systemSshHosts, keys, lookups }: Transport, host: ResolvedHost): Promise<boolean> {
  for (const hop of [host, ...host.jumps]) {
    if (needsSystemSsh(hop, await keys.forHost(hop), await listAgentKeys(hop.agentSocket))) return true;
    if (hop !== host && (await hasOpenMaster(hop, lookups.environment.variables))) return true;
  }
  // This comes last, because another host's login can fail in the meantime.
  return systemSshHosts.has(host.name) || systemSshHosts.has(getGatewayKey(host) ?? host.name);
}

async function openWithSystemSsh(
  transport: Transport,
  host: ResolvedHost,
  options: ConnectOptions,
  usesOpenMaster: boolean,
): Promise<SessionLease> {
  const { openSystemSession } = await import('./openssh-session.ts');
  const { prompts, notify, lookups } = transport;
  const settings = { prompts, notify, usesOpenMaster, variables: lookups.environment.variables };
  // ssh opens a separate jump host connection for each host, and sshd drops connections beyond MaxStartups.
  const slots = host.jumps.length > 0 ? transport.jumpLogins : transport.handshakes;
  try {
    const limits = getLimits(transport, host, options);
    const open = () => slots.run(() => openSystemSession(host, settings, limits), options.signal);
    const session = await transport.logins.guardGateway(host, open);
    return { session, release: async () => {} };
  } catch (error) {
    throw toConnectionFailure(host, options, error);
  }
}

function getLimits(
  { prompts }: Transport,
  host: ResolvedHost,
  { signal, connectTimeoutMs }: ConnectOptions,
): WaitLimits {
  const timeoutMs = connectTimeoutMs ?? Math.max(CONNECT_TIMEOUT_MS, host.connectTimeoutMs ?? 0);
  return { signal, timeoutMs, shouldExtend: () => prompts.wasOpenWithin(timeoutMs) };
}

function toConnectionFailure(host: ResolvedHost, { signal }: ConnectOptions, error: unknown): ConnectionFailure {
  if (error instanceof ConnectionFailure) return error;
  const stopped = signal?.aborted || (error instanceof Error && error.name === 'AbortError');
  return createConnectionFailure(host, 'connect', stopped ? { kind: 'aborted' } : { kind: 'other' }, error);
}

async function acquireSession(
  transport: Transport,
  host: ResolvedHost,
  options: ConnectOptions,
): Promise<SessionLease> {
  const limits = getLimits(transport, host, options);
  const bastion = host.jumps.length > 0 ? await acquireBastion(transport, host, limits) : undefined;
  const release = async (): Promise<void> => bastion?.release();
  try {
    const session = await transport.handshakes.run(
      () => logIn(transport, host, limits, bastion?.session),
      options.signal,
    );
    return { session, release };
  } catch (error) {
    await release();
    throw toConnectionFailure(host, options, error);
  }
}

async function logIn(
  transport: Transport,
  host: ResolvedHost,
  limits: WaitLimits,
  jumpSession: Session | undefined,
): Promise<Session> {
  if (host.isLocal) {
    const { openLocalSession } = await import('./local-session.ts');
    return openLocalSession(host);
  }
  const dialled = startDial(host, limits, jumpSession);
  let login: Login | undefined;
  try {
    // Load ssh2 (60 ms) and read the keys while the connection is being established.
    const [{ openSession }, keyCheck, credentials] = await Promise.all([
      import('./session.ts'),
      transport.keys.forHost(host),
      loadCredentials(transport, host),
    ]);
    login = credentials;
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
    if (login?.prompt === undefined || limits.signal?.aborted) throw error;
    // sshd closed the connection while the operator was typing (LoginGraceTime). The keyring keeps the answer.
    await login.prompt;
    return logIn(transport, host, limits, jumpSession);
  }
}

async function loadCredentials(transport: Transport, host: ResolvedHost): Promise<Login> {
  const [{ createKeyring, createLogin }, agentKeys] = await Promise.all([
    import('./login.ts'),
    listAgentKeys(host.agentSocket),
  ]);
  transport.keyring ??= createKeyring(transport.prompts);
  return createLogin(host, transport.keyring, agentKeys);
}

/**
 * Starts to open the stream to the host, and returns a promise that the caller can await later. If the attempt fails
 * before then, no unhandled rejection occurs, and the later `await` still receives the error.
 */
function startDial(host: ResolvedHost, limits: WaitLimits, jumpSession: Session | undefined): Promise<DialResult> {
  const dialled = dial(host, limits, jumpSession);
  dialled.catch(() => {});
  return dialled;
}

async function dial(host: ResolvedHost, limits: WaitLimits, jumpSession: Session | undefined): Promise<DialResult> {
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

async function dialViaJumpHost(jumpSession: Session, host: ResolvedHost, limits: WaitLimits): Promise<Duplex> {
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
async function acquireBastion(transport: Transport, host: ResolvedHost, limits: WaitLimits): Promise<SessionLease> {
  const last = host.jumps.at(-1);
  if (!last) throw new RangeError('no jump host');
  const routeKey = host.jumps.map(({ user, address, port }) => `${user}@${address}:${port}`).join(',');
  const { timeoutMs } = limits;
  const bastion = transport.bastions.get(routeKey) ?? {
    // Pass no abort signal. Several connections share this session, so aborting one connection must not close the
    // session.
    connected: acquireSession(
      transport,
      { ...last, jumps: host.jumps.slice(0, -1), isJumpHost: true },
      { connectTimeoutMs: timeoutMs },
    ),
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
    const { session } = await waitFor<SessionLease>(
      { ...limits, timeoutMs: timeoutMs * host.jumps.length + 1000 },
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
