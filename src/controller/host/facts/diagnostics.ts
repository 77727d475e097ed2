/**
 * Reads extra host information for `lvsctl doctor`: listening sockets, free space, conntrack usage, UDP drops, interface
 * settings, and the MAC that answers for each VIP. Each queried VIP is pinged, which updates the neighbour table. Nothing
 * else on the host is changed.
 */

import type { Address } from '../../../model/address.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';
import { type ListeningSocket, listeningSocketsFact } from './listening-sockets.ts';

export interface InterfaceDiagnostics {
  readonly mac: string;
  readonly mtu: number;
  /** The interface's value of net.ipv4.conf.*.rp_filter. 1 means strict filtering. */
  readonly reversePathFilter: number;
  /** Whether LRO merges packets that IPVS must forward one by one, or null if unknown. */
  readonly largeReceive: boolean | null;
}

export interface HostDiagnostics {
  readonly listening: readonly ListeningSocket[];
  readonly nonlocalBind: readonly string[];
  readonly interfaces: Readonly<Record<string, InterfaceDiagnostics>>;
  /** Current and maximum number of conntrack entries, or null if connection tracking is not loaded. */
  readonly tracked: { readonly count: number; readonly most: number } | null;
  /** The datagrams that UDP sockets have dropped because their buffer was full, by local port. */
  readonly udpDrops?: Readonly<Record<number, number>>;
  /** Maps each VIP to the MAC address that answered for it. */
  readonly neighbours: Readonly<Record<string, string>>;
  /** Device of the IPv4 default route. */
  readonly defaultDevice: string | null;
  readonly disks: readonly DiskUsage[];
  /** The folders that exist, but whose free space df did not report. */
  readonly unmeasuredFolders: readonly string[];
}

/** The space or the inodes of the file system that holds a folder. */
export interface DiskUsage {
  readonly folder: string;
  readonly mountPoint: string;
  readonly unit: 'KiB' | 'inodes';
  readonly total: number;
  readonly free: number;
}

export interface DiagnosticsQuery {
  /** VIPs to resolve with ARP or neighbour discovery. Empty on hosts that have the VIPs on their own interfaces. */
  readonly vips: readonly Address[];
  /** The folders whose free space is read. Their names must not contain spaces. */
  readonly folders: readonly string[];
}

export const diagnosticsFact: Fact<DiagnosticsQuery, HostDiagnostics> = {
  name: 'vitals',
  script: ({ vips, folders }) => `${listeningSocketsFact.script(null)}
for d in ${folders.map((folder) => quote(folder)).join(' ')}; do
  [ ! -d "$d" ] || echo "folder $d"
  for n in k i; do df -P "-$n" "$d" 2>/dev/null | while read -r v; do echo "disk $n $d $v"; done; done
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
for n in 4 6; do ! grep -qs 1 /proc/sys/net/ipv$n/ip_nonlocal_bind || echo "nonlocal net.ipv$n.ip_nonlocal_bind"; done
c=/proc/sys/net/netfilter/nf_conntrack
# In dash, the read command gets only the first digit of a number in /proc/sys.
[ ! -r "\${c}_count" ] || echo "tracked $(cat "\${c}_count") $(cat "\${c}_max")"
awk 'FNR > 1 && $NF > 0 { print "drops", $2, $NF }' /proc/net/udp* 2>/dev/null
ip -4 route show default 2>/dev/null | while read -r a b; do echo "route $b"; done
for a in ${vips.map((vip) => quote(vip)).join(' ')}; do ping -c 1 -W 1 "$a" >/dev/null 2>&1 & done
wait
for a in ${vips.map((vip) => quote(vip)).join(' ')}; do ip neigh show to "$a" 2>/dev/null; done | while read -r a b; do echo "neighbour $a $b"; done
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const [, count, most] = /^tracked (\d+) (\d+)$/m.exec(printed) ?? [];
    const disks = lines.flatMap(parseDiskLine);
    const existingFolders = lines.flatMap((line) => /^folder (\S+)$/.exec(line)?.[1] ?? []);
    return {
      listening: listeningSocketsFact.parse(printed),
      nonlocalBind: lines.flatMap((line) => /^nonlocal (\S+)$/.exec(line)?.[1] ?? []),
      disks,
      unmeasuredFolders: existingFolders.filter((folder) => !disks.some((disk) => disk.folder === folder)),
      interfaces: Object.fromEntries(lines.flatMap(parseInterfaceLine)),
      tracked: count === undefined ? null : { count: Number(count), most: Number(most) },
      udpDrops: parseUdpDrops(printed),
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

function parseUdpDrops(printed: string): Record<number, number> {
  const drops: Record<number, number> = {};
  for (const [, hexPort = '', count] of printed.matchAll(/^drops \w+:(\w{4}) (\d+)$/gm)) {
    const port = Number.parseInt(hexPort, 16);
    drops[port] = (drops[port] ?? 0) + Number(count);
  }
  return drops;
}

/** Parses a line of `df -P` (POSIX), after the unit and the folder. */
function parseDiskLine(line: string): DiskUsage[] {
  const [, unit, folder = '', total, free, mountPoint = ''] =
    /^disk ([ki]) (\S+) .*? (\d+) +\d+ +(\d+) +\d+% +(\/.*)$/.exec(line) ?? [];
  if (unit === undefined) return [];
  return [{ folder, mountPoint, unit: unit === 'k' ? 'KiB' : 'inodes', total: Number(total), free: Number(free) }];
}

function parseInterfaceLine(line: string): [string, InterfaceDiagnostics][] {
  const [word, name, mac = '', mtu, filter, receive] = line.split(' ');
  if (word !== 'interface' || name === undefined) return [];
  const largeReceive = receive === 'unknown' || receive === undefined ? null : receive === 'on';
  return [[name, { mac: mac.toLowerCase(), mtu: Number(mtu), reversePathFilter: Number(filter), largeReceive }]];
}
