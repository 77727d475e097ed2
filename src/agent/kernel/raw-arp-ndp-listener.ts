/**
 * Implements {@link ClaimListener}. ARP arrives on a packet socket bound to its EtherType, and neighbour advertisements
 * on a filtered raw ICMPv6 socket. Other traffic on a busy interface never wakes the process.
 */
import type { Family } from '../../model/address.ts';
import { parseArpSender } from '../wire/arp.ts';
import { parseNeighbourAdvertisement } from '../wire/ndp.ts';
import type { AddressClaim, ClaimListener } from './arp-ndp-listener.ts';
import { KernelError } from './kernel-error.ts';
import {
  AF_INET6,
  AF_PACKET,
  ETH_P_ARP,
  ICMPV6_FILTER,
  IPPROTO_ICMPV6,
  IPPROTO_IPV6,
  IPV6_RECVHOPLIMIT,
  SO_BINDTODEVICE,
  SOCK_RAW,
  SOL_SOCKET,
} from './linux-abi.ts';
import { META, type Rawio, READABLE } from './rawio.ts';
import { encodePacketSockaddr } from './socket-address.ts';
import { enlargeBuffers } from './socket-buffers.ts';

/** The size of the receive buffer. It is larger than any ARP message or neighbour advertisement. */
const RECEIVE_BYTES = 2048;
/**
 * The maximum number of reads each time the socket becomes readable, so that an ARP storm does not delay the
 * advertisement timers.
 */
const MAX_READS_PER_WAKEUP = 64;
const NEIGHBOUR_ADVERTISEMENT = 136;
/** RFC 4861 section 7.1.2: this hop limit proves that no router forwarded the packet. */
const HOP_LIMIT = 255;

export function openClaimListener(rawio: Rawio): ClaimListener {
  return {
    listen: (interfaceName, family, onClaim) => {
      const fd = openSocket(rawio, interfaceName, family);
      if (fd instanceof KernelError) return fd;
      const poll = rawio.poll(fd, READABLE, () => read(rawio, fd, (bytes, hopLimit) => handlePacket(bytes, hopLimit)));
      let isOpen = true;
      const handlePacket = (bytes: Uint8Array, hopLimit: number): boolean => {
        const claim = family === 4 ? parseArpClaim(bytes) : parseNdpClaim(bytes, hopLimit);
        if (claim !== undefined) onClaim({ interface: interfaceName, ...claim });
        return isOpen; // The callback may have stopped listening.
      };
      if (typeof poll === 'number') {
        rawio.close(fd);
        return toListenError(interfaceName, poll);
      }
      return () => {
        isOpen = false;
        rawio.pollStop(poll);
        rawio.close(fd);
      };
    },
  };
}

type ParsedClaim = Omit<AddressClaim, 'interface'>;

/**
 * Returns the address that the sender of an ARP message claims to have. An ARP probe has sender address 0.0.0.0 and
 * claims no address (RFC 5227 section 1.1), so it is ignored.
 */
function parseArpClaim(frame: Uint8Array): ParsedClaim | undefined {
  const sender = parseArpSender(frame);
  return sender?.address === '0.0.0.0' ? undefined : sender;
}

function parseNdpClaim(message: Uint8Array, hopLimit: number): ParsedClaim | undefined {
  return hopLimit === HOP_LIMIT ? parseNeighbourAdvertisement(message) : undefined;
}

function read(rawio: Rawio, fd: number, onPacket: (bytes: Uint8Array, hopLimit: number) => boolean): void {
  const [into, meta] = [new Uint8Array(RECEIVE_BYTES), new Int32Array(META.size)];
  for (let count = 0; count < MAX_READS_PER_WAKEUP; count++) {
    const length = rawio.recvmsg(fd, into, null, meta, 0);
    if (length < 0) return; // No more data, or ENETDOWN, which the link event also reports.
    if (!onPacket(into.subarray(0, length), meta[META.ttl] ?? -1)) return;
  }
}

/**
 * Opens a socket that receives ARP messages (IPv4) or neighbour advertisements (IPv6) on an interface.
 * @returns the file descriptor, or the error
 */
function openSocket(rawio: Rawio, interfaceName: string, family: Family): number | KernelError {
  const ifindex = rawio.ifIndex(interfaceName);
  if (ifindex < 0) return toListenError(interfaceName, ifindex);
  // With protocol 0 the socket receives nothing until it is bound.
  const fd = family === 4 ? rawio.socket(AF_PACKET, SOCK_RAW, 0) : rawio.socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6);
  if (fd < 0) return toListenError(interfaceName, fd);
  enlargeBuffers(rawio, fd);
  const result =
    family === 4 ? rawio.bind(fd, encodePacketSockaddr(ifindex, ETH_P_ARP)) : restrictSocket(rawio, fd, interfaceName);
  if (result >= 0) return fd;
  rawio.close(fd);
  return toListenError(interfaceName, result);
}

/**
 * Restricts the socket to one interface and to neighbour advertisements. Each bit that is set in the filter blocks one
 * ICMP type (RFC 3542 section 3.2).
 */
function restrictSocket(rawio: Rawio, fd: number, interfaceName: string): number {
  const filter = new Uint32Array(8).fill(0xffff_ffff);
  filter[NEIGHBOUR_ADVERTISEMENT >> 5] = (0xffff_ffff & ~(1 << (NEIGHBOUR_ADVERTISEMENT & 31))) >>> 0;
  const options = [
    [IPPROTO_ICMPV6, ICMPV6_FILTER, new Uint8Array(filter.buffer)],
    [SOL_SOCKET, SO_BINDTODEVICE, new TextEncoder().encode(`${interfaceName}\0`)],
    [IPPROTO_IPV6, IPV6_RECVHOPLIMIT, new Uint8Array(Int32Array.of(1).buffer)],
  ] as const;
  for (const [level, name, value] of options) {
    const result = rawio.setsockopt(fd, level, name, value);
    if (result < 0) return result;
  }
  return 0;
}

function toListenError(interfaceName: string, result: number): KernelError {
  return new KernelError({
    operation: 'listen for ARP and neighbour advertisements',
    target: `dev ${interfaceName}`,
    errno: -result,
  });
}
