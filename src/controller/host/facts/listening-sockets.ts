/** Reads the TCP and UDP sockets on which a host accepts requests. */
import { type Address, addressFromBytes } from '../../../model/address.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface ListeningSocket {
  readonly protocol: 'tcp' | 'udp';
  /** The address that the socket is bound to: 0.0.0.0, ::, or a local address. */
  readonly address: Address;
  readonly port: number;
  /** Set if the socket is bound to :: and is known to refuse IPv4, as with nginx's `listen [::]:80`. */
  readonly isIpv6Only?: true;
}

/**
 * In /proc/net, a listening TCP socket has state 0A, and a UDP socket has state 07 (include/net/tcp_states.h).
 * /proc/net does not show IPV6_V6ONLY. `ss` prints the address of such a socket as `[::]`, and otherwise as `*`.
 */
export const listeningSocketsFact: Fact<null, readonly ListeningSocket[]> = {
  name: 'listening sockets',
  script:
    () => `grep -h ' 0A ' /proc/net/tcp /proc/net/tcp6 2>/dev/null | while read -r a b c; do echo "listens tcp $b"; done
grep -h ' 07 ' /proc/net/udp /proc/net/udp6 2>/dev/null | while read -r a b c; do echo "listens udp $b"; done
ss -6lntu 2>/dev/null | while read -r a b c d e f; do echo "ss $a $e"; done
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const ssLines = new Set(lines.filter((line) => line.startsWith('ss ')));
    const isIpv6Only = ({ protocol, address, port }: ListeningSocket): boolean =>
      address === '::' && ssLines.has(`ss ${protocol} [::]:${port}`) && !ssLines.has(`ss ${protocol} *:${port}`);
    return lines
      .flatMap(parseListeningSocket)
      .map((socket) => (isIpv6Only(socket) ? { ...socket, isIpv6Only: true } : socket));
  },
};

/** The prefix with which an IPv6 socket, as Java programs use, binds to an IPv4 address (RFC 4291 section 2.5.5.2). */
const IPV4_MAPPED = /^0{16}FFFF0000/;

/**
 * Parses the address and port of a listening socket. The kernel prints the address as 32-bit words in host byte order
 * (proc_net(5)), which is little-endian on all supported CPUs.
 */
function parseListeningSocket(line: string): ListeningSocket[] {
  const [, protocol, digits = '', port = ''] =
    /^listens (tcp|udp) ([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4})$/.exec(line) ?? [];
  if (protocol !== 'tcp' && protocol !== 'udp') return [];
  const words = digits.replace(IPV4_MAPPED, '').match(/.{8}/g) ?? [];
  const bytes = words.flatMap((word) => (word.match(/../g) ?? []).reverse().map((byte) => Number.parseInt(byte, 16)));
  return [{ protocol, address: addressFromBytes(Uint8Array.from(bytes)), port: Number.parseInt(port, 16) }];
}
