/**
 * Encodes socket addresses and control messages: struct sockaddr_*, mreqn and pktinfo (uapi/linux/in.h, in6.h,
 * if_packet.h).
 */
import { type Address, addressFromBytes, addressToBytes, type Family, getFamily } from '../../model/address.ts';
import { Writer } from '../wire/byte-cursor.ts';
import { AF_INET, AF_INET6, AF_PACKET, AF_UNIX, IP_PKTINFO, IPPROTO_IP, IPPROTO_IPV6 } from './linux-abi.ts';

const IPV6_PKTINFO = 50;
/** sizeof(struct cmsghdr): length u64 | level i32 | type i32. */
const CMSG_HEADER = 16;

/**
 * Encodes an IP address and a port as a sockaddr_in or sockaddr_in6.
 * @param scopeId - the interface index for a link-local IPv6 address, otherwise 0
 */
export function encodeInetSockaddr(address: Address, port: number, scopeId: number): Uint8Array {
  const bytes = addressToBytes(address);
  const out = new Writer(28).u16Host(bytes.length === 4 ? AF_INET : AF_INET6).u16(port);
  if (bytes.length === 4) return out.bytes(bytes).zeros(8).done();
  return out.u32(0).bytes(bytes).u32Host(scopeId).done();
}

const SHARED_SOCKADDRS = {
  4: encodeInetSockaddr('0.0.0.0' as Address, 0, 0),
  6: encodeInetSockaddr('::' as Address, 0, 0),
};

/**
 * Like {@link encodeInetSockaddr}, but the next call overwrites the result. This is for probes, which would otherwise
 * allocate and collect a native buffer for each connection.
 */
export function borrowInetSockaddr(address: Address, port: number): Uint8Array {
  const family = getFamily(address);
  const sockaddr = SHARED_SOCKADDRS[family];
  sockaddr[2] = port >>> 8;
  sockaddr[3] = port;
  sockaddr.set(addressToBytes(address), family === 4 ? 4 : 8);
  return sockaddr;
}

/** Extracts the IP address from a sockaddr_in or sockaddr_in6. */
export function decodeSockaddr(sockaddr: Uint8Array, family: Family): Address {
  return addressFromBytes(family === 4 ? sockaddr.subarray(4, 8) : sockaddr.subarray(8, 24));
}

/**
 * Encodes a sockaddr_ll for a packet socket. No MAC address is set, because an outgoing frame already contains its own
 * Ethernet header.
 * @param etherType - the EtherType to receive, or 0 to receive nothing
 */
export function encodePacketSockaddr(ifindex: number, etherType = 0): Uint8Array {
  return new Writer(20).u16Host(AF_PACKET).u16(etherType).u32Host(ifindex).zeros(12).done();
}

/**
 * Encodes the address of a Unix socket as a sockaddr_un.
 * @param path - a file path, or an abstract socket name with a leading `@`
 */
export function encodeUnixSockaddr(path: string): Uint8Array {
  const name = new TextEncoder().encode(path);
  if (path.startsWith('@')) name[0] = 0;
  return new Writer(110)
    .u16Host(AF_UNIX)
    .bytes(name)
    .zeros(path.startsWith('@') ? 0 : 1)
    .done();
}

/** Encodes an ip_mreqn or ipv6_mreq: a multicast group on an interface. */
export function encodeMembership(group: Address, ifindex: number): Uint8Array {
  const bytes = addressToBytes(group);
  const out = new Writer(20).bytes(bytes);
  return (bytes.length === 4 ? out.zeros(4) : out).u32Host(ifindex).done();
}

/** Encodes a control message that sets a packet's source address and interface. */
export function encodePacketInfo(source: Address, ifindex: number): Uint8Array {
  const bytes = addressToBytes(source);
  const isV4 = bytes.length === 4;
  const length = CMSG_HEADER + (isV4 ? 12 : 20);
  const header = new Writer(40)
    .u32Host(length)
    .u32Host(0)
    .u32Host(isV4 ? IPPROTO_IP : IPPROTO_IPV6)
    .u32Host(isV4 ? IP_PKTINFO : IPV6_PKTINFO);
  if (isV4) header.u32Host(ifindex).bytes(bytes).zeros(4);
  else header.bytes(bytes).u32Host(ifindex);
  return header.zeros((8 - (length % 8)) % 8).done();
}
