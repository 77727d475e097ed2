/**
 * Reads extra host information for `lvsctl doctor`: listening sockets, conntrack usage, interface settings, and the MAC
 * that answers for each VIP. Each queried VIP is pinged, which updates the neighbour table. Nothing else on the host is
 * changed.
 */

import { type Address, addressFromBytes, parseAddress } from '../../../model/address.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface ListeningSocket {
  readonly protocol: 'tcp' | 'udp';
  /** The address that the socket is bound to: 0.0.0.0, ::, or a local address. */
  readonly address: Address;
  readonly port: number;
}

export interface InterfaceDiagnostics {
  readonly mac: string;
  readonly mtu: number;
  /** The interface's value of net.ipv4.conf.*.rp_filter. 1 means strict filtering. */
  readonly reversePathFilter: number;
  /**
   * Whether large receive offload (LRO) is on, or null if unknown. LRO is a problem, because it merges packets that
   * IPVS must forward individually.
   */
  readonly largeReceive: boolean | null;
}

export interface HostDiagnostics {
  readonly listening: readonly ListeningSocket[];
  readonly interfaces: Readonly<Record<string, InterfaceDiagnostics>>;
  /** Current and maximum number of conntrack entries, or null if connection tracking is not loaded. */
  readonly tracked: { readonly count: number; readonly most: number } | null;
  /** Maps each VIP to the MAC address that answered for it. */
  readonly neighbours: Readonly<Record<string, string>>;
  /** Device of the IPv4 default route. */
  readonly defaultDevice: string | null;
}

export interface DiagnosticsQuery {
  /** VIPs to resolve with ARP or neighbour discovery. Empty on hosts that have the VIPs on their own interfaces. */
  readonly vips: readonly Address[];
}

/**
 * Reads the host information for `lvsctl doctor`. In /proc/net, a listening TCP socket has state 0A, and a UDP socket
 * has state 07 (include/net/tcp_states.h).
 */
export const diagnosticsFact: Fact<DiagnosticsQuery, HostDiagnostics> = {
  name: 'vitals',
  script: ({ vips }) => `for n in tcp tcp6; do
  grep ' 0A ' "/proc/net/$n" 2>/dev/null | while read -r a b c; do echo "listens tcp $b"; done
done
for n in udp udp6; do
  grep ' 07 ' "/proc/net/$n" 2>/dev/null | while read -r a b c; do echo "listens udp $b"; done
done
for f in /sys/class/net/*/address; do
  d=\${f%/address}; i=\${d##*/}; m= t= r=0 o=unknown
  read -r m <"$f"; read -r t <"$d/mtu"
  [ ! -r "/proc/sys/net/ipv4/conf/$i/rp_filter" ] || read -r r <"/proc/sys/net/ipv4/conf/$i/rp_filter"
  if [ -e "$d/device" ] && command -v ethtool >/dev/null; then
    case $(ethtool -k "$i" 2>/dev/null) in *'large-receive-offload: on'*) o=on ;; *'large-receive-offload: off'*) o=off ;; esac
  fi
  echo "interface $i $m $t $r $o"
done
c=/proc/sys/net/netfilter/nf_conntrack
[ ! -r "\${c}_count" ] || { read -r a <"\${c}_count" && read -r b <"\${c}_max" && echo "tracked $a $b"; }
ip -4 route show default 2>/dev/null | while read -r a b; do echo "route $b"; done
for a in ${vips.map((vip) => quote(vip)).join(' ')}; do ping -c 1 -W 1 "$a" >/dev/null 2>&1 & done
wait
for a in ${vips.map((vip) => quote(vip)).join(' ')}; do ip neigh show to "$a" 2>/dev/null; done | while read -r a b; do echo "neighbour $a $b"; done
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const [, count, most] = /^tracked (\d+) (\d+)$/m.exec(printed) ?? [];
    return {
      listening: lines.flatMap(parseListeningSocket),
      interfaces: Object.fromEntries(lines.flatMap(parseInterfaceLine)),
      tracked: count === undefined ? null : { count: Number(count), most: Number(most) },
      neighbours: Object.fromEntries(
        lines.flatMap((line) => {
          const [, address, mac] = /^neighbour (\S+) .*lladdr (\S+)/.exec(line) ?? [];
          return address === undefined || mac === undefined ? [] : [[address, mac.toLowerCase()]];
        }),
      ),
      defaultDevice: /^route .*\bdev (\S+)/m.exec(printed)?.[1] ?? null,
    };
  },
};

function parseInterfaceLine(line: string): [string, InterfaceDiagnostics][] {
  const [word, name, mac = '', mtu, filter, receive] = line.split(' ');
  if (word !== 'interface' || name === undefined) return [];
  const largeReceive = receive === 'unknown' || receive === undefined ? null : receive === 'on';
  return [[name, { mac: mac.toLowerCase(), mtu: Number(mtu), reversePathFilter: Number(filter), largeReceive }]];
}

/**
 * Parses the address and port of a listening socket. The kernel prints the address as 32-bit words in host byte order
 * (proc_net(5)), which is little-endian on all supported CPUs.
 */
function parseListeningSocket(line: string): ListeningSocket[] {
  const [, protocol, digits = '', port = ''] =
    /^listens (tcp|udp) ((?:[0-9A-F]{8}){1,4}):([0-9A-F]{4})$/.exec(line) ?? [];
  if ((protocol !== 'tcp' && protocol !== 'udp') || (digits.length !== 8 && digits.length !== 32)) return [];
  const words = digits.match(/.{8}/g) ?? [];
  const bytes = words.flatMap((word) => (word.match(/../g) ?? []).reverse().map((byte) => Number.parseInt(byte, 16)));
  const address = parseAddress(addressFromBytes(Uint8Array.from(bytes)));
  return address === undefined ? [] : [{ protocol, address, port: Number.parseInt(port, 16) }];
}
