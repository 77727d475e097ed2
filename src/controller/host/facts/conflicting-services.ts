/** Detects other software on a director that manages interface addresses or has created IPVS services. */

import { type Address, addressFromBytes, formatEndpoint, parseAddress } from '../../../model/address.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface ConflictFacts {
  /** The .network file of each interface on which systemd-networkd removes the addresses of other programs. */
  readonly networkd: Readonly<Record<string, string>>;
  /** Interfaces that NetworkManager manages. */
  readonly networkManager: readonly string[];
  /** Whether the standalone DHCP client dhcpcd is running. */
  readonly dhcpcd: boolean;
  /** Whether the interface kube-ipvs0 exists, which kube-proxy creates in IPVS mode. */
  readonly kubeProxy: boolean;
  /** Such as `tcp 10.0.0.1:80` or `fwm 6`. Empty if an agent runs, because its state lists them. */
  readonly services: readonly string[];
}

export interface ConflictQuery {
  readonly interfaces: readonly string[];
  /** The path of the agent's control socket. If the socket exists, the IPVS table is not read. */
  readonly socket: string;
  /** Prefix for all paths, used by tests. */
  readonly root?: string;
}

/**
 * Detects network managers and existing IPVS services on a director. The script usually starts no process. It starts
 * one for each interface that systemd-networkd manages, and one to read the IPVS table if the agent is not running.
 *
 * lvsctl's VIPs have a lifetime, so networkd mistakes them for DHCP addresses and may remove them (networkd-address.c,
 * link_address_is_dynamic). It keeps them if KeepConfiguration is `yes`, `dhcp` or `dynamic`, but not if it is `static`
 * (systemd.network(5)).
 */
export const conflictsFact: Fact<ConflictQuery, ConflictFacts> = {
  name: 'rivals',
  script: ({ interfaces, socket, root = '' }) => `for i in ${interfaces.map(quote).join(' ')}; do
  [ -r "${root}/sys/class/net/$i/ifindex" ] && read -r n <"${root}/sys/class/net/$i/ifindex" || continue
  if [ -r "${root}/run/systemd/netif/links/$n" ]; then
    a= f=
    while IFS='=' read -r k v; do
      case $k in ADMIN_STATE) a=$v ;; NETWORK_FILE) f=$v ;; esac
    done <"${root}/run/systemd/netif/links/$n"
    if [ -n "$f" ] && [ "$a" != unmanaged ]; then
      b=\${f##*/}
      grep -qsiE '^[[:space:]]*KeepConfiguration[[:space:]]*=[[:space:]]*(yes|true|on|1|dhcp|dynamic)[[:space:]]*$' \\
        "${root}$f" "${root}/etc/systemd/network/$b.d/"*.conf "${root}/run/systemd/network/$b.d/"*.conf || echo "networkd $i $f"
    fi
  fi
  if [ -r "${root}/run/NetworkManager/devices/$n" ]; then
    while IFS='=' read -r k v; do
      [ "$k=$v" != managed=true ] || echo "networkmanager $i"
    done <"${root}/run/NetworkManager/devices/$n"
  fi
done
for f in ${root}/run/dhcpcd/pid ${root}/run/dhcpcd.pid ${root}/run/dhcpcd/*.pid ${root}/run/dhcpcd-*.pid; do
  if [ -r "$f" ] && read -r n <"$f" && [ -d "/proc/$n" ]; then echo dhcpcd; fi
done
[ ! -e "${root}/sys/class/net/kube-ipvs0" ] || echo kube-proxy
[ -S ${quote(socket)} ] || [ ! -r ${root}/proc/net/ip_vs ] || grep -E '^(TCP|UDP|SCTP|FWM) ' ${root}/proc/net/ip_vs
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    return {
      networkd: Object.fromEntries(
        lines.flatMap((line) => {
          const [, name, file] = /^networkd (\S+) (\S+)$/.exec(line) ?? [];
          return name === undefined || file === undefined ? [] : [[name, file]];
        }),
      ),
      networkManager: lines.flatMap((line) => /^networkmanager (\S+)$/.exec(line)?.[1] ?? []),
      dhcpcd: lines.includes('dhcpcd'),
      kubeProxy: lines.includes('kube-proxy'),
      services: lines.flatMap((line) => parseIpvsService(line) ?? []),
    };
  },
};

/** In /proc/net/ip_vs, values are hexadecimal and IPv6 is in brackets (ip_vs_ctl.c, ip_vs_info_seq_show). */
function parseIpvsService(line: string): string | undefined {
  const mark = /^FWM +([0-9A-F]{8}) /.exec(line)?.[1];
  if (mark !== undefined) return `fwm ${Number.parseInt(mark, 16)}`;
  const [, protocol, four, six, port] =
    /^(TCP|UDP|SCTP) +(?:([0-9A-F]{8})|\[([0-9a-f:]+)\]):([0-9A-F]{4}) /.exec(line) ?? [];
  const address = four === undefined ? parseAddress(six ?? '') : parseHexAddress(four);
  if (protocol === undefined || address === undefined || port === undefined) return undefined;
  return `${protocol.toLowerCase()} ${formatEndpoint(address, Number.parseInt(port, 16))}`;
}

function parseHexAddress(digits: string): Address {
  return addressFromBytes(Uint8Array.from(digits.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16)));
}
