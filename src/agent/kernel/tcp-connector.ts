/**
 * TCP connections whose packets carry a firewall mark (SO_MARK, socket(7)), which Node's own sockets cannot have: the kernel's
 * socket is made here, and is Node's once it is connected. And connections that are only tried, or hear one answer: Node's streams
 * take several times their processor time.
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
import { EPOLLERR, EPOLLET, EPOLLHUP, EPOLLONESHOT, EPOLLOUT, Poller } from './poller.ts';
import { CONNECTION_EVENTS, type ProbeConnection, RawConnection } from './raw-connection.ts';
import type { Rawio } from './rawio.ts';
import { encodeInetSockaddr } from './socket-address.ts';

export interface TcpTarget {
  readonly address: Address;
  readonly port: number;
  /** Where it connects from; null and 0: as the kernel chooses. */
  readonly from: { readonly address: Address | null; readonly port: number } | null;
  /** null: none. */
  readonly mark: number | null;
}

export interface SocketHandlers {
  /** Connected; from now on the socket is the receiver's to close. */
  onOpen(socket: Socket): void;
  /** `ECONNREFUSED`. Once, and then nothing more. @param isUnsent - it failed here, before anything was sent */
  onError(code: string, isUnsent: boolean): void;
}

export interface ConnectOnlyHandlers {
  /** Somebody accepted; it is reset already, so that no TIME_WAIT is left behind. */
  onConnected(): void;
  onError: SocketHandlers['onError'];
}

export interface RawConnectionHandlers {
  /** Connected; the line is ended by {@link PendingStream.close}. */
  onOpen(connection: ProbeConnection): void;
  onError: SocketHandlers['onError'];
}

/** A connection that is under way. */
export interface PendingConnection {
  /** Ends it; does nothing once one of the handlers was called. */
  close(): void;
}

export interface TcpConnector {
  /** Never throws; may call `onError` before it returns. */
  open(target: TcpTarget, handlers: SocketHandlers): PendingConnection;
  /** Connects, and no more. The same holds. */
  connectOnly(target: TcpTarget, handlers: ConnectOnlyHandlers): PendingConnection;
  /** For plain TCP. `close` ends it whenever it is called, with a reset. */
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

/** @param onConnected - gets the descriptor, to close */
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

/** 0: it is connected. */
function getConnectErrno(events: number, rawio: Rawio, fd: number): number {
  return (events & (EPOLLERR | EPOLLHUP)) === 0 ? 0 : readSocketError(rawio, fd);
}

const ON = encodeInt(1);
/** struct linger: on, for 0 seconds. */
const NO_LINGER = new Uint8Array(Uint32Array.of(1, 0).buffer);

/** @returns its descriptor, or −errno */
function startConnect(rawio: Rawio, { address, port, from, mark }: TcpTarget): number {
  const family = getFamily(address);
  const fd = rawio.socket(family === 4 ? AF_INET : AF_INET6, SOCK_STREAM, 0);
  if (fd < 0) return fd;
  const any = (family === 4 ? '0.0.0.0' : '::') as Address;
  const fixedPort = from !== null && from.port !== 0;
  const steps = [
    () => (mark === null ? 0 : rawio.setsockopt(fd, SOL_SOCKET, SO_MARK, encodeInt(mark))),
    // However it ends, it is reset: nothing of it stays behind.
    () => rawio.setsockopt(fd, SOL_SOCKET, SO_LINGER, NO_LINGER),
    // Of two connections from one port to two listeners the second would be refused else; a port that the kernel chooses is free.
    () => (fixedPort ? rawio.setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, ON) : 0),
    () => (from === null ? 0 : rawio.bind(fd, encodeInetSockaddr(from.address ?? any, from.port, 0))),
    () => rawio.connect(fd, encodeInetSockaddr(address, port, 0)),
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

/** An int, or a 32-bit mark, as the kernel reads it. */
function encodeInt(value: number): Uint8Array {
  return new Uint8Array(Uint32Array.of(value).buffer);
}
