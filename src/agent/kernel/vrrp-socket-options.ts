/** Lists the socket options for a VRRP socket. */
import type { Address } from '../../model/address.ts';
import {
  IP_ADD_MEMBERSHIP,
  IP_MULTICAST_ALL,
  IP_MULTICAST_IF,
  IP_MULTICAST_LOOP,
  IP_MULTICAST_TTL,
  IP_PKTINFO,
  IP_RECVTTL,
  IP_TOS,
  IP_TTL,
  IPPROTO_IP,
  IPPROTO_IPV6,
  IPV6_ADD_MEMBERSHIP,
  IPV6_CHECKSUM,
  IPV6_FREEBIND,
  IPV6_MULTICAST_ALL,
  IPV6_MULTICAST_HOPS,
  IPV6_MULTICAST_IF,
  IPV6_MULTICAST_LOOP,
  IPV6_RECVHOPLIMIT,
  IPV6_RECVPKTINFO,
  IPV6_TCLASS,
  IPV6_UNICAST_HOPS,
  SO_BINDTODEVICE,
  SOL_SOCKET,
} from './linux-abi.ts';
import { encodeMembership } from './socket-address.ts';
import type { VrrpSocketOptions } from './vrrp-socket.ts';

interface SocketOption {
  readonly level: number;
  readonly name: number;
  readonly value: Uint8Array;
  /** If true, the socket also works on a kernel that rejects this option. */
  readonly isOptional?: true;
}

/** RFC 9568 section 5.1.1.3: a TTL of 255 proves to the receiver that no router forwarded the packet. */
const VRRP_TTL = 255;
/** IP precedence "internetwork control" (RFC 791), as used by routing protocols, keepalived and FRR. */
const VRRP_TOS = 0xc0;
/**
 * The offset of the checksum in a VRRP message. For IPv6 the kernel computes the checksum, including the pseudo-header.
 */
const CHECKSUM_OFFSET = 6;

/** The option with which the sender supplies the IP header (uapi/linux/in.h). */
const IP_HDRINCL = 3;

const ANY_V4 = '0.0.0.0' as Address;

export function listVrrpSocketOptions(options: VrrpSocketOptions, ifindex: number): readonly SocketOption[] {
  const device = new TextEncoder().encode(`${options.interface}\0`);
  // Bind to the interface first, so that no packet from another interface is queued.
  const bound = { level: SOL_SOCKET, name: SO_BINDTODEVICE, value: device };
  return [bound, ...(options.family === 4 ? listIpv4Options(options, ifindex) : listIpv6Options(options, ifindex))];
}

function listIpv4Options({ group, transport, sendsOnly, usesAh }: VrrpSocketOptions, ifindex: number): SocketOption[] {
  const set = (name: number, value: number | Uint8Array): SocketOption => ({
    level: IPPROTO_IP,
    name,
    value: typeof value === 'number' ? encodeInt(value) : value,
  });
  const common = [set(IP_TTL, VRRP_TTL), set(IP_TOS, VRRP_TOS), set(IP_PKTINFO, 1), set(IP_RECVTTL, 1)];
  if (usesAh) common.push(set(IP_HDRINCL, 1));
  if (transport === 'unicast') return [...common, set(IP_MULTICAST_ALL, 0)];
  return [
    ...common,
    set(IP_MULTICAST_TTL, VRRP_TTL),
    set(IP_MULTICAST_LOOP, 0),
    // Receive only the groups that this socket joined, not those joined by other sockets on the host.
    set(IP_MULTICAST_ALL, 0),
    set(IP_MULTICAST_IF, encodeMembership(ANY_V4, ifindex)),
    ...(sendsOnly ? [] : [set(IP_ADD_MEMBERSHIP, encodeMembership(group, ifindex))]),
  ];
}

function listIpv6Options({ group, transport, sendsOnly }: VrrpSocketOptions, ifindex: number): SocketOption[] {
  const set = (name: number, value: number | Uint8Array): SocketOption => ({
    level: IPPROTO_IPV6,
    name,
    value: typeof value === 'number' ? encodeInt(value) : value,
  });
  const common = [
    set(IPV6_UNICAST_HOPS, VRRP_TTL),
    set(IPV6_TCLASS, VRRP_TOS),
    set(IPV6_CHECKSUM, CHECKSUM_OFFSET),
    set(IPV6_RECVPKTINFO, 1),
    set(IPV6_RECVHOPLIMIT, 1),
    // Linux has this option since 4.20. Without it, the socket also gets the packets of groups that other sockets have
    // joined, and raw-vrrp-socket.ts discards them.
    { ...set(IPV6_MULTICAST_ALL, 0), isOptional: true } as const,
  ];
  if (transport === 'unicast') return common;
  return [
    ...common,
    set(IPV6_MULTICAST_HOPS, VRRP_TTL),
    set(IPV6_MULTICAST_LOOP, 0),
    set(IPV6_MULTICAST_IF, ifindex),
    // IPV6_FREEBIND lets a send-only socket use a link-local source address that belongs to another interface.
    sendsOnly ? set(IPV6_FREEBIND, 1) : set(IPV6_ADD_MEMBERSHIP, encodeMembership(group, ifindex)),
  ];
}

function encodeInt(value: number): Uint8Array {
  return new Uint8Array(Int32Array.of(value).buffer);
}
