/**
 * Opens TCP connections for health checks. It uses native sockets instead of Node's sockets, for two reasons. First,
 * Node's sockets cannot set a firewall mark (SO_MARK, socket(7)), so a marked socket is connected here and then handed
 * to Node. Second, Node's streams use several times more CPU for checks that only connect or read a single response.
 */
import { Socket } from 'node:net';
import { type Address, getFamily } from '../../model/address.ts';
import { getErrnoName } from './kernel-error.ts';
import {
  AF_INET,
  AF_INET6,
  EINPROGRESS,
  SO_ERROR,
  SO_LINGER,
  SO_MARK,
  SO_REUSEADDR,
  SOCK_STREAM,
  SOL_SOCKET,
} from './linux-abi.ts';
import { CONNECTION_EVENTS, type ProbeConnection, RawConnection } from './raw-tcp-connection.ts';
import type { Rawio } from './rawio.ts';
import { borrowInetSockaddr } from './socket-address.ts';
import { EPOLLERR, EPOLLET, EPOLLHUP, EPOLLONESHOT, EPOLLOUT, Poller } from './socket-poller.ts';

export interface TcpTarget {
  readonly address: Address;
  readonly port: number;
  /** The source address and port. The kernel chooses the address if it is null, and the port if it is 0. */
  readonly from: { readonly address: Address | null; readonly port: number } | null;
  /** The firewall mark, or null for none. */
  readonly mark: number | null;
}

export interface SocketHandlers {
  /** Called when connected. The handler must close the socket. */
  onOpen(socket: Socket): void;
  /**
   * Called if the connection attempt fails. It is called at most once, and no other handler is called afterwards.
   * @param code - the error code, for example `ECONNREFUSED`
   * @param isUnsent - whether the attempt failed on this host, before any packet was sent
   */
  onError(code: string, isUnsent: boolean): void;
}

export interface ConnectOnlyHandlers {
  /**
   * Called when the server has accepted the connection. The connection has already been closed with a reset, so it
   * leaves no TIME_WAIT entry.
   */
  onConnected(): void;
  onError: SocketHandlers['onError'];
}

export interface RawConnectionHandlers {
  /** Called when connected. Close the connection with {@link PendingConnection.close}. */
  onOpen(connection: ProbeConnection): void;
  onError: SocketHandlers['onError'];
}

/** A connection attempt in progress. */
export interface PendingConnection {
  /**
   * Cancels the connection attempt. If the attempt has already ended, this method does nothing. The exception is a
   * connection opened with `openRaw`, which this method closes at any stage.
   */
  close(): void;
}

export interface TcpConnector {
  /**
   * Opens a TCP connection and passes it to `onOpen` as a Node socket. This method never throws, but it may call
   * `onError` before it returns.
   */
  open(target: TcpTarget, handlers: SocketHandlers): PendingConnection;
  /** Only tests whether the connection is accepted. Reports errors like `open`. */
  connectOnly(target: TcpTarget, handlers: ConnectOnlyHandlers): PendingConnection;
  /** Opens a lightweight connection for plain TCP. `close` resets it at any stage. */
  openRaw(target: TcpTarget, handlers: RawConnectionHandlers): PendingConnection;
}

const NOTHING_PENDING: PendingConnection = { close: () => {} };

export function createTcpConnector(rawio: Rawio): TcpConnector {
  const dependencies = { rawio, poller: new Poller(rawio) };
  return {
    open: (target, { onOpen, onError }) =>
      connectAndWait(dependencies, target, (fd) => onOpen(wrapInSocket(fd)), onError),
    connectOnly: (target, { onConnected, onError }) => {
      const end = (fd: number): void => {
        rawio.close(fd);
        onConnected();
      };
      return connectAndWait(dependencies, target, end, onError);
    },
    openRaw: (target, handlers) => openRawConnection(dependencies, target, handlers),
  };
}

interface Dependencies {
  readonly rawio: Rawio;
  readonly poller: Poller;
}

/**
 * Starts a TCP connection and waits in the background until it is established or fails.
 * @param onConnected - receives the file descriptor and must close it
 */
function connectAndWait(
  { rawio, poller }: Dependencies,
  target: TcpTarget,
  onConnected: (fd: number) => void,
  onError: SocketHandlers['onError'],
): PendingConnection {
  const fd = startConnect(rawio, target);
  if (fd < 0) return reportUnsent(fd, onError);
  let isPending = true;
  const token = poller.watch(fd, EPOLLOUT | EPOLLONESHOT, (events) => {
    isPending = false;
    poller.unwatch(token);
    const errno = getConnectErrno(events, rawio, fd);
    if (errno === 0) onConnected(fd);
    else {
      rawio.close(fd);
      onError(getErrnoName(errno), false);
    }
  });
  if (token < 0) {
    rawio.close(fd);
    return reportUnsent(token, onError);
  }
  return {
    close: () => {
      if (!isPending) return;
      isPending = false;
      poller.unwatch(token);
      rawio.close(fd);
    },
  };
}

function openRawConnection(
  { rawio, poller }: Dependencies,
  target: TcpTarget,
  { onOpen, onError }: RawConnectionHandlers,
): PendingConnection {
  const fd = startConnect(rawio, target);
  if (fd < 0) return reportUnsent(fd, onError);
  const connection = new RawConnection(rawio, fd);
  let isOpen = false;
  const close = (): void => {
    poller.unwatch(token);
    connection.close();
  };
  const token = poller.watch(fd, CONNECTION_EVENTS | EPOLLET, (events) => {
    const errno = isOpen ? 0 : getConnectErrno(events, rawio, fd);
    if (errno !== 0) {
      close();
      onError(getErrnoName(errno), false);
      return;
    }
    if (!isOpen) onOpen(connection);
    isOpen = true;
    connection.handleEvents(events);
  });
  if (token < 0) {
    connection.close();
    return reportUnsent(token, onError);
  }
  return { close };
}

function reportUnsent(result: number, onError: SocketHandlers['onError']): PendingConnection {
  onError(getErrnoName(-result), true);
  return NOTHING_PENDING;
}

/** Returns the errno of a finished connection attempt, or 0 if the socket is connected. */
function getConnectErrno(events: number, rawio: Rawio, fd: number): number {
  return (events & (EPOLLERR | EPOLLHUP)) === 0 ? 0 : readSocketError(rawio, fd);
}

const ON = encodeInt(1);
/**
 * The SO_LINGER value (struct linger) that enables lingering for 0 seconds. With this value, closing a socket sends a
 * reset.
 */
const NO_LINGER = new Uint8Array(Uint32Array.of(1, 0).buffer);

/**
 * Creates a socket and starts a non-blocking connect.
 * @returns the file descriptor, or −errno
 */
function startConnect(rawio: Rawio, { address, port, from, mark }: TcpTarget): number {
  const family = getFamily(address);
  const fd = rawio.socket(family === 4 ? AF_INET : AF_INET6, SOCK_STREAM, 0);
  if (fd < 0) return fd;
  const any = (family === 4 ? '0.0.0.0' : '::') as Address;
  const fixedPort = from !== null && from.port !== 0;
  const steps = [
    () => (mark === null ? 0 : rawio.setsockopt(fd, SOL_SOCKET, SO_MARK, encodeInt(mark))),
    // Always close with a reset, so that no TIME_WAIT entry remains.
    () => rawio.setsockopt(fd, SOL_SOCKET, SO_LINGER, NO_LINGER),
    // SO_REUSEADDR lets several connections to different targets bind the same fixed source port. The option is not
    // needed when the kernel chooses the port.
    () => (fixedPort ? rawio.setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, ON) : 0),
    () => (from === null ? 0 : rawio.bind(fd, borrowInetSockaddr(from.address ?? any, from.port))),
    () => rawio.connect(fd, borrowInetSockaddr(address, port)),
  ];
  for (const step of steps) {
    const result = step();
    if (result >= 0 || result === -EINPROGRESS) continue;
    rawio.close(fd);
    return result;
  }
  return fd;
}

function readSocketError(rawio: Rawio, fd: number): number {
  const into = new Uint8Array(4);
  const result = rawio.getsockopt(fd, SOL_SOCKET, SO_ERROR, into);
  return result < 0 ? -result : (new Int32Array(into.buffer)[0] ?? 0);
}

function wrapInSocket(fd: number): Socket {
  const socket = new Socket({ fd, readable: true, writable: true });
  socket.setNoDelay(true);
  return socket;
}

/** Encodes an int or a 32-bit mark in host byte order. */
function encodeInt(value: number): Uint8Array {
  return new Uint8Array(Uint32Array.of(value).buffer);
}
