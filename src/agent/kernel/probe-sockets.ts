/**
 * Connected datagram sockets for UDP and ping probes. On these sockets, the kernel drops datagrams from other hosts and
 * reports every ICMP error (IP_RECVERR, ip(7)). Node's own sockets are not used because they report a closed port but
 * not an unreachable host.
 */
import { type Address, type Family, getFamily } from '../../model/address.ts';
import { ECHO_REPLY } from '../wire/icmp-echo.ts';
import { getErrnoName } from './kernel-error.ts';
import {
  AF_INET,
  AF_INET6,
  EAGAIN,
  ICMP_FILTER,
  ICMPV6_FILTER,
  IP_RECVERR,
  IPPROTO_ICMP,
  IPPROTO_ICMPV6,
  IPPROTO_IP,
  IPPROTO_IPV6,
  IPV6_RECVERR,
  SO_MARK,
  SO_REUSEADDR,
  SOCK_DGRAM,
  SOCK_RAW,
  SOL_RAW,
  SOL_SOCKET,
} from './linux-abi.ts';
import { type Rawio, READABLE } from './rawio.ts';
import { borrowInetSockaddr } from './socket-address.ts';

export interface ProbePeer {
  readonly kind: 'udp' | 'echo';
  readonly address: Address;
  /** The destination port, or 0 for ICMP echo. */
  readonly port: number;
  /**
   * The source address and port. If `address` is null, the kernel chooses the address. If `port` is 0, the kernel
   * chooses the port.
   */
  readonly from: { readonly address: Address | null; readonly port: number } | null;
  /** The firewall mark for outgoing packets (SO_MARK, socket(7)), or null for none. */
  readonly mark: number | null;
}

export interface ProbeSocketHandlers {
  /**
   * Called for each datagram from the probed host. For an ICMP echo probe, `bytes` is the ICMP message without the IP
   * header.
   */
  onData(bytes: Uint8Array): void;
  /**
   * Called once if opening or sending fails or an ICMP error arrives. The socket is already closed at that point.
   * @param code - for example `ECONNREFUSED`
   * @param isUnsent - whether the failure was local, before anything was sent
   */
  onError(code: string, isUnsent: boolean): void;
}

export interface ProbeSocket {
  send(bytes: Uint8Array): void;
  close(): void;
}

export interface ProbeSockets {
  /** Opens a socket that is connected to the probed host. Never throws, but may call `onError` before it returns. */
  open(peer: ProbePeer, handlers: ProbeSocketHandlers): ProbeSocket;
}

/**
 * The receive buffer, which is larger than any datagram. All sockets can share it, because received data is copied
 * immediately.
 */
const receiveBuffer = new Uint8Array(65_536);
/**
 * The maximum number of reads each time a socket becomes readable, so that a flood on one socket does not delay other
 * sockets.
 */
const MAX_READS_PER_WAKEUP = 16;
const ON = new Uint8Array(Int32Array.of(1).buffer);
const CLOSED: ProbeSocket = { send: () => {}, close: () => {} };

export function openProbeSockets(rawio: Rawio): ProbeSockets {
  return {
    open(peer, handlers) {
      const family = getFamily(peer.address);
      const fd = openConnectedSocket(rawio, peer, family);
      if (fd < 0) {
        handlers.onError(getErrnoName(-fd), true);
        return CLOSED;
      }
      let isOpen = true;
      const fail = (errno: number, isUnsent: boolean): void => {
        close();
        handlers.onError(getErrnoName(errno), isUnsent);
      };
      const poll = rawio.poll(fd, READABLE, () => {
        for (let count = 0; isOpen && count < MAX_READS_PER_WAKEUP; count++) {
          const length = rawio.recvmsg(fd, receiveBuffer, null, null, 0);
          if (length === -EAGAIN) return;
          if (length < 0) fail(-length, false);
          else handlers.onData(stripIpHeader(receiveBuffer.slice(0, length), peer.kind, family));
        }
      });
      if (typeof poll === 'number') {
        rawio.close(fd);
        handlers.onError(getErrnoName(-poll), true);
        return CLOSED;
      }
      function close(): void {
        if (!isOpen || typeof poll === 'number') return;
        isOpen = false;
        rawio.pollStop(poll);
        rawio.close(fd);
      }
      return {
        send: (bytes) => {
          if (!isOpen) return;
          const result = rawio.sendmsg(fd, bytes, null, null, 0);
          if (result < 0) fail(-result, true);
        },
        close,
      };
    },
  };
}

/**
 * Removes the IP header from a received ICMP packet. Only a raw IPv4 socket delivers that header; a raw IPv6 socket
 * does not (raw(7)).
 */
function stripIpHeader(bytes: Uint8Array, kind: ProbePeer['kind'], family: Family): Uint8Array {
  return kind === 'echo' && family === 4 ? bytes.subarray(((bytes[0] ?? 0) & 15) * 4) : bytes;
}

/**
 * Opens a UDP or raw ICMP socket and connects it to the probed host.
 * @returns the file descriptor, or −errno
 */
function openConnectedSocket(rawio: Rawio, { kind, address, port, from, mark }: ProbePeer, family: Family): number {
  const domain = family === 4 ? AF_INET : AF_INET6;
  const fd =
    kind === 'udp'
      ? rawio.socket(domain, SOCK_DGRAM, 0)
      : rawio.socket(domain, SOCK_RAW, family === 4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
  if (fd < 0) return fd;
  const any = (family === 4 ? '0.0.0.0' : '::') as Address;
  const steps = [
    () => (kind === 'udp' ? 0 : setEchoReplyFilter(rawio, fd, family)),
    () =>
      family === 4
        ? rawio.setsockopt(fd, IPPROTO_IP, IP_RECVERR, ON)
        : rawio.setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, ON),
    // Sockets can share a source port: the kernel delivers each datagram to the socket that is connected to its sender.
    () => (from === null || from.port === 0 ? 0 : rawio.setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, ON)),
    () => (mark === null ? 0 : rawio.setsockopt(fd, SOL_SOCKET, SO_MARK, new Uint8Array(Uint32Array.of(mark).buffer))),
    () => (from === null ? 0 : rawio.bind(fd, borrowInetSockaddr(from.address ?? any, from.port))),
    () => rawio.connect(fd, borrowInetSockaddr(address, port)),
  ];
  for (const step of steps) {
    const result = step();
    if (result >= 0) continue;
    rawio.close(fd);
    return result;
  }
  return fd;
}

/**
 * Sets a socket filter that lets only ICMP echo replies pass. Each bit that is set in the filter blocks one ICMP type
 * (RFC 3542 section 3.2). ICMP errors still arrive through IP_RECVERR.
 */
function setEchoReplyFilter(rawio: Rawio, fd: number, family: Family): number {
  const type = ECHO_REPLY[family];
  const filter = new Uint32Array(family === 4 ? 1 : 8).fill(0xffff_ffff);
  filter[type >> 5] = (0xffff_ffff & ~(1 << (type & 31))) >>> 0;
  const bytes = new Uint8Array(filter.buffer);
  return family === 4
    ? rawio.setsockopt(fd, SOL_RAW, ICMP_FILTER, bytes)
    : rawio.setsockopt(fd, IPPROTO_ICMPV6, ICMPV6_FILTER, bytes);
}
