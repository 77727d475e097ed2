/**
 * TCP connections whose packets carry a firewall mark (SO_MARK, socket(7)), which Node's own sockets cannot have: the kernel's
 * socket is made here, and is Node's once it is connected. And connections that are only tried, or hear one answer: Node's streams
 * take several times their processor time.
 */
import { Socket } from 'node:net';
import { type Address, familyOf } from '../../model/address.ts';
import { errnoName } from './kernel-error.ts';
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
import { LINE_EVENTS, type Line, RawLine } from './raw-connection.ts';
import type { Rawio } from './rawio.ts';
import { inetSockaddr } from './socket-address.ts';

export interface StreamTarget {
  readonly address: Address;
  readonly port: number;
  /** Where it connects from; null and 0: as the kernel chooses. */
  readonly from: { readonly address: Address | null; readonly port: number } | null;
  /** null: none. */
  readonly mark: number | null;
}

export interface StreamHandlers {
  /** Connected; from now on the socket is the receiver's to close. */
  onOpen(socket: Socket): void;
  /** `ECONNREFUSED`. Once, and then nothing more. @param isUnsent - it failed here, before anything was sent */
  onError(code: string, isUnsent: boolean): void;
}

export interface ReachHandlers {
  /** Somebody accepted; it is reset already, so that no TIME_WAIT is left behind. */
  onReached(): void;
  onError: StreamHandlers['onError'];
}

export interface TalkHandlers {
  /** Connected; the line is ended by {@link PendingStream.close}. */
  onOpen(line: Line): void;
  onError: StreamHandlers['onError'];
}

/** A connection that is under way. */
export interface PendingStream {
  /** Ends it; does nothing once one of the handlers was called. */
  close(): void;
}

export interface Streams {
  /** Never throws; may call `onError` before it returns. */
  open(target: StreamTarget, handlers: StreamHandlers): PendingStream;
  /** Connects, and no more. The same holds. */
  reach(target: StreamTarget, handlers: ReachHandlers): PendingStream;
  /** For plain TCP. `close` ends it whenever it is called, with a reset. */
  talk(target: StreamTarget, handlers: TalkHandlers): PendingStream;
}

const NOTHING_PENDING: PendingStream = { close: () => {} };

export function openStreams(rawio: Rawio): Streams {
  const means = { rawio, poller: new Poller(rawio) };
  return {
    open: (target, { onOpen, onError }) => connected(means, target, (fd) => onOpen(adopted(fd)), onError),
    reach: (target, { onReached, onError }) => {
      const end = (fd: number): void => {
        rawio.close(fd);
        onReached();
      };
      return connected(means, target, end, onError);
    },
    talk: (target, handlers) => talk(means, target, handlers),
  };
}

interface Means {
  readonly rawio: Rawio;
  readonly poller: Poller;
}

/** @param onConnected - gets the descriptor, to close */
function connected(
  { rawio, poller }: Means,
  target: StreamTarget,
  onConnected: (fd: number) => void,
  onError: StreamHandlers['onError'],
): PendingStream {
  const fd = connecting(rawio, target);
  if (fd < 0) return refused(fd, onError);
  let isPending = true;
  const token = poller.watch(fd, EPOLLOUT | EPOLLONESHOT, (events) => {
    isPending = false;
    poller.forget(token);
    const errno = failureIn(events, rawio, fd);
    if (errno === 0) onConnected(fd);
    else {
      rawio.close(fd);
      onError(errnoName(errno), false);
    }
  });
  if (token < 0) {
    rawio.close(fd);
    return refused(token, onError);
  }
  return {
    close: () => {
      if (!isPending) return;
      isPending = false;
      poller.forget(token);
      rawio.close(fd);
    },
  };
}

function talk({ rawio, poller }: Means, target: StreamTarget, { onOpen, onError }: TalkHandlers): PendingStream {
  const fd = connecting(rawio, target);
  if (fd < 0) return refused(fd, onError);
  const line = new RawLine(rawio, fd);
  let isOpen = false;
  const close = (): void => {
    poller.forget(token);
    line.close();
  };
  const token = poller.watch(fd, LINE_EVENTS | EPOLLET, (events) => {
    const errno = isOpen ? 0 : failureIn(events, rawio, fd);
    if (errno !== 0) {
      close();
      onError(errnoName(errno), false);
      return;
    }
    if (!isOpen) onOpen(line);
    isOpen = true;
    line.ready(events);
  });
  if (token < 0) {
    line.close();
    return refused(token, onError);
  }
  return { close };
}

function refused(result: number, onError: StreamHandlers['onError']): PendingStream {
  onError(errnoName(-result), true);
  return NOTHING_PENDING;
}

/** 0: it is connected. */
function failureIn(events: number, rawio: Rawio, fd: number): number {
  return (events & (EPOLLERR | EPOLLHUP)) === 0 ? 0 : errorOf(rawio, fd);
}

const ON = int(1);
/** struct linger: on, for 0 seconds. */
const NO_LINGER = new Uint8Array(Uint32Array.of(1, 0).buffer);

/** @returns its descriptor, or −errno */
function connecting(rawio: Rawio, { address, port, from, mark }: StreamTarget): number {
  const family = familyOf(address);
  const fd = rawio.socket(family === 4 ? AF_INET : AF_INET6, SOCK_STREAM, 0);
  if (fd < 0) return fd;
  const any = (family === 4 ? '0.0.0.0' : '::') as Address;
  const fixedPort = from !== null && from.port !== 0;
  const steps = [
    () => (mark === null ? 0 : rawio.setsockopt(fd, SOL_SOCKET, SO_MARK, int(mark))),
    // However it ends, it is reset: nothing of it stays behind.
    () => rawio.setsockopt(fd, SOL_SOCKET, SO_LINGER, NO_LINGER),
    // Of two connections from one port to two listeners the second would be refused else; a port that the kernel chooses is free.
    () => (fixedPort ? rawio.setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, ON) : 0),
    () => (from === null ? 0 : rawio.bind(fd, inetSockaddr(from.address ?? any, from.port, 0))),
    () => rawio.connect(fd, inetSockaddr(address, port, 0)),
  ];
  for (const step of steps) {
    const result = step();
    if (result >= 0 || result === -EINPROGRESS) continue;
    rawio.close(fd);
    return result;
  }
  return fd;
}

function errorOf(rawio: Rawio, fd: number): number {
  const into = new Uint8Array(4);
  const result = rawio.getsockopt(fd, SOL_SOCKET, SO_ERROR, into);
  return result < 0 ? -result : (new Int32Array(into.buffer)[0] ?? 0);
}

function adopted(fd: number): Socket {
  const socket = new Socket({ fd, readable: true, writable: true });
  socket.setNoDelay(true);
  return socket;
}

/** An int, or a 32-bit mark, as the kernel reads it. */
function int(value: number): Uint8Array {
  return new Uint8Array(Uint32Array.of(value).buffer);
}
