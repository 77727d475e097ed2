/**
 * Opens the TCP connection for one probe. The socket is always closed when the probe ends. Closing uses a TCP reset, so
 * that a thousand probes per second leave no TIME_WAIT entries.
 */
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import type { Address } from '../../../model/address.ts';
import type { ProbeConnection } from '../../kernel/raw-tcp-connection.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { type Attempt, describeTarget, runAttempt } from './probe-attempt.ts';

/** A running probe that uses a Node socket. */
export interface SocketAttempt extends Attempt {
  readonly socket: Socket;
}

/** A running probe that uses a lightweight TCP connection instead of a Node socket. */
export interface RawAttempt extends Attempt {
  readonly socket: ProbeConnection;
}

/**
 * Connects to the probe's target like {@link withSocket}, but with a lightweight connection that uses less CPU. Use
 * this function for request-response protocols without TLS.
 */
export function withRawConnection(
  spec: ProbeSpec,
  connector: TcpConnector,
  signal: AbortSignal,
  onConnected: (rawAttempt: RawAttempt) => void,
): Promise<ProbeResult> {
  const { address, port, check } = spec;
  const { from, mark } = check.target;
  return runAttempt(spec, signal, (current) => {
    current.stage = 'while connecting';
    const pending = connector.openRaw(
      { address: address as Address, port, from, mark },
      {
        onOpen: (socket) => {
          socket.on('error', (error) => current.settle(formatSocketError(spec, error, current.stage)));
          onConnected(Object.assign(current, { socket }));
        },
        onError: (code, isUnsent) => current.settle(formatSocketError(spec, { code }, current.stage), isUnsent),
      },
    );
    return () => pending.close();
  });
}

/**
 * Connects to the probe's target with a Node socket and calls `onConnected`. That callback must eventually call {@link
 * Attempt.settle}.
 */
export function withSocket(
  spec: ProbeSpec,
  connector: TcpConnector,
  signal: AbortSignal,
  onConnected: (socketAttempt: SocketAttempt) => void,
): Promise<ProbeResult> {
  return runAttempt(spec, signal, (current) => {
    current.stage = 'while connecting';
    const { mark } = spec.check.target;
    return mark === null
      ? connectUnmarked(spec, current, onConnected)
      : connectMarked(spec, mark, connector, current, onConnected);
  });
}

type OnConnected = (socketAttempt: SocketAttempt) => void;

function connectUnmarked(spec: ProbeSpec, current: Attempt, onConnected: OnConnected): () => void {
  const socket = connect(buildConnectOptions(spec));
  const socketAttempt = attachSocket(spec, current, socket);
  socket.once('connect', () => onConnected(socketAttempt));
  return () => resetSocket(socket);
}

function connectMarked(
  spec: ProbeSpec,
  mark: number,
  connector: TcpConnector,
  current: Attempt,
  onConnected: OnConnected,
): () => void {
  const { address, port, check } = spec;
  const target = { address: address as Address, port, from: check.target.from, mark };
  let socket: Socket | undefined;
  const pending = connector.open(target, {
    onOpen: (opened) => {
      socket = opened;
      onConnected(attachSocket(spec, current, opened));
    },
    onError: (code, isUnsent) => current.settle(formatSocketError(spec, { code }, current.stage), isUnsent),
  });
  return () => {
    if (socket === undefined) pending.close();
    else resetSocket(socket);
  };
}

function attachSocket(spec: ProbeSpec, current: Attempt, socket: Socket): SocketAttempt {
  socket.on('error', (error: NodeJS.ErrnoException) => current.settle(formatSocketError(spec, error, current.stage)));
  return Object.assign(current, { socket });
}

function resetSocket(socket: Socket): void {
  // Remove only the 'data' listeners. The error listener must stay, because an unhandled late 'error' event would crash
  // the process.
  socket.removeAllListeners('data');
  if (socket.connecting) socket.destroy();
  else socket.resetAndDestroy();
}

function buildConnectOptions({ address, port, check }: ProbeSpec): TcpNetConnectOpts {
  const from = check.target.from;
  return {
    host: address,
    port,
    noDelay: true,
    ...(from?.address ? { localAddress: from.address } : {}),
    ...(from && from.port !== 0 ? { localPort: from.port } : {}),
  };
}

const ERROR_MESSAGES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refused the connection',
  ECONNRESET: 'reset the connection',
  EPIPE: 'closed the connection',
  EHOSTUNREACH: 'is unreachable: no route or no ARP reply (EHOSTUNREACH)',
  ENETUNREACH: 'is unreachable: no route to its network (ENETUNREACH)',
  ETIMEDOUT: 'did not answer (ETIMEDOUT)',
  EADDRNOTAVAIL: 'cannot be checked: the source address or port is not available on this director (EADDRNOTAVAIL)',
  EADDRINUSE: 'cannot be checked: the source port is already in use on this director (EADDRINUSE)',
  EACCES: 'cannot be checked: permission denied on this director (EACCES)',
  EPERM: 'cannot be checked: marking packets requires CAP_NET_ADMIN (EPERM)',
  EMFILE: 'cannot be checked: the agent has too many open files (EMFILE)',
};

export function formatSocketError(
  spec: ProbeSpec,
  error: Pick<NodeJS.ErrnoException, 'code'> & { message?: string },
  stage: string,
): string {
  const cause = ERROR_MESSAGES[error.code ?? ''] ?? `failed: ${error.message ?? error.code}`;
  return `${describeTarget(spec)} ${cause}${stage === 'while connecting' ? '' : ` (${stage})`}`;
}
