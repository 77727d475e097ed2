/**
 * The idempotent script that a realserver runs at boot. It needs only POSIX sh and iproute2 or busybox, and a firewall
 * program for published ports. The script sets the sysctls itself before it adds a VIP, because a later file in sysctl.d
 * could override ours. Comment lines that start with `#:` tell later runs what was configured.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import { subtractNetwork } from './combine-networks.ts';
import { renderHostRouteFunctions, renderHostRouteStart } from './default-route-script.ts';
import {
  EMPTY_REALSERVER_NETWORK,
  RETURN_TABLE,
  type RealserverNetwork,
  type RealserverVip,
  type ReturnRoute,
  type Tunnels,
} from './desired-host.ts';
import { SHUTDOWN_MARK } from './drain-units.ts';
import { MANAGED_PATHS, RECORD_MARK } from './managed-file.ts';
import { listNetworkRecords } from './network-records.ts';
import { ROUTE_PENDING_CODE } from './realserver-unit.ts';
import { renderMarkFunction, renderTranslatesFunction, renderUnmarkFunction } from './reply-marks.ts';
import { toPortSelector } from './return-route.ts';
import { isWatchedSysctl, needsRouteWatcher, WATCH_FUNCTION } from './route-watcher.ts';
import { buildGreArguments, GRE_DEVICE, getTunnelOverhead, IPV6_DEVICE } from './tunnels.ts';
import { getVipAddressOptions } from './vip-address-options.ts';

export function needsRealserverUnit({ vips, tunnel, tunnel6, returnRoute }: RealserverNetwork): boolean {
  return vips.length > 0 || tunnel || tunnel6 || returnRoute !== null;
}

/**
 * Returns the script that configures a realserver at boot.
 * @param preexisting - the VIPs and tunnels in `placed` that existed before lvsctl needed them; `stop` keeps them
 * @param drainsItself - a shutdown then removes nothing, because systemd may stop the application later
 */
export function renderRealserverScript(
  placed: RealserverNetwork,
  sysctls: Readonly<Record<string, string>>,
  preexisting: RealserverNetwork = EMPTY_REALSERVER_NETWORK,
  drainsItself = false,
): string {
  const hostWide = placed.returnRoute?.hostWide ? placed.returnRoute : null;
  const isWatched = needsRouteWatcher(placed);
  return `#!/bin/sh
# Configures this host as a realserver. \`start\` runs at boot. \`stop\` undoes everything except the sysctls.
${renderRecords(placed, preexisting)}
set -u
PATH=/usr/sbin:/usr/bin:/sbin:/bin
${isWatched ? 'booting=yes # empty in `watch`\n' : ''}
value() { # PATH VALUE: sets a sysctl, if it exists on this host
  [ ! -e "/proc/sys/$1" ] || printf '%s\\n' "$2" >"/proc/sys/$1"
}
vip() { # ADDRESS/BITS DEVICE [OPTION...]: adds a VIP, unless it exists
  address=$1 device=$2
  shift 2
  ip addr add "$address" dev "$device" "$@" 2>/dev/null || [ -n "$(ip -o addr show dev "$device" to "$address")" ]
}
${getTunnelOverhead(placed) > 0 ? TUNNEL_FUNCTIONS : ''}${hostWide ? renderHostRouteFunctions(hostWide.via, MANAGED_PATHS.hostRoute) : ''}rule() { # FAMILY PRIORITY RULE...: adds a policy rule, written as \`ip rule\` prints it, unless it exists
  family=$1 priority=$2
  shift 2
  case "$(ip "$family" rule)" in *"from $*"*) ;; *) ip "$family" rule add from "$@" priority "$priority" ;; esac
}
${placed.returnRoute?.ports ? PORT_RULE_FUNCTION : ''}${placed.returnRoute ? renderReplyMarkFunctions(placed.returnRoute) : ''}
start() {
${indent(renderStartLines(placed, sysctls))}
}

stop() {
${drainsItself ? `  [ ! -e ${SHUTDOWN_MARK} ] || return 0\n` : ''}${indent(renderStopLines(subtractNetwork(placed, preexisting)))}
}

${isWatched ? `${WATCH_FUNCTION}\n` : ''}case \${1:-} in
  start | stop${isWatched ? ' | watch' : ''}${hostWide ? ' | trial | begun | confirm' : ''}) "$@" ;;
  *)
    echo "usage: $0 start|stop" >&2
    exit 64
    ;;
esac
`;
}

/** This fails where rules cannot match ports: with busybox, and with Linux or iproute2 before 4.17. */
const PORT_RULE_FUNCTION = `replies() { # FAMILY RIP ipproto NUMBER sport PORT: adds the policy rule for one port, unless it exists
  ip "$1" rule add from "$2" "$3" "$4" "$5" "$6" lookup ${RETURN_TABLE} priority ${RETURN_TABLE} 2>/dev/null ||
    case "$(ip "$1" rule)" in *"from $2 ipproto "*" sport $6 lookup "*) ;; *) return 1 ;; esac
}
`;

/** The boot script has these only if the realserver has an IPv4 tunnel. */
const TUNNEL_FUNCTIONS = `gue() { # PORT
  case "$(ip fou show 2>/dev/null)" in *"port $1 gue"*) ;; *) ip fou add port "$1" gue ;; esac
}
segments() { # OVERHEAD: lowers the MSS so that client packets fit through the tunnel. \`watch\` covers later routes.
  ip -4 route show | while read -r route; do
    case "$route " in
      *' advmss '* | *' mtu '* | nexthop* | *' dev lo '* | *' dev tunl0 '* | *' dev ${GRE_DEVICE} '*) continue ;;
      default*' dev '* | [0-9]*' dev '*) ;;
      *) continue ;;
    esac
    device=\${route#* dev }
    read -r mtu <"/sys/class/net/\${device%% *}/mtu" || continue
    # shellcheck disable=SC2086
    ip route change \${route%% linkdown*} advmss $((mtu - $1 - 40)) 2>/dev/null
  done
}
`;

function renderReplyMarkFunctions(route: ReturnRoute): string {
  const family = getFamily(route.rip);
  return `${renderTranslatesFunction(family)}${renderMarkFunction(route)}${renderUnmarkFunction(family)}`;
}

function renderRecords(placed: RealserverNetwork, preexisting: RealserverNetwork): string {
  const found = listNetworkRecords(preexisting).map((record) => `found ${record}`);
  return ['placed by lvsctl', ...listNetworkRecords(placed), ...found]
    .map((record) => `${RECORD_MARK} ${record}`)
    .join('\n');
}

function renderStartLines(placed: RealserverNetwork, sysctls: Readonly<Record<string, string>>): string[] {
  const { vips, returnRoute, ...tunnels } = placed;
  const path = (key: string) => key.replaceAll(/[./]/g, (letter) => (letter === '.' ? '/' : '.'));
  const guard = (key: string) => (needsRouteWatcher(placed) && !isWatchedSysctl(key) ? '[ -z "$booting" ] || ' : '');
  return [
    ...renderTunnelLines(tunnels),
    ...Object.entries(sysctls).map(
      ([key, value]) => `${guard(key)}value ${path(key)} '${value.replaceAll("'", `'\\''`)}' || return 1`,
    ),
    ...vips.map((vip) => `vip ${formatVipArguments(vip)} || return 1`),
    ...(getTunnelOverhead(tunnels) > 0 ? [`segments ${getTunnelOverhead(tunnels)}`] : []),
    ...(returnRoute ? renderRouteLines(returnRoute) : []),
    'return 0',
  ];
}

function renderTunnelLines({ tunnel, tunnel6, guePorts, gre }: Tunnels): string[] {
  return [
    ...(tunnel ? ['[ -e /sys/class/net/tunl0 ] || modprobe ipip || return 1', 'ip link set tunl0 up || return 1'] : []),
    ...(tunnel6
      ? [
          `[ -e /sys/class/net/${IPV6_DEVICE} ] || modprobe ip6_tunnel || return 1`,
          `ip link set ${IPV6_DEVICE} up || return 1`,
        ]
      : []),
    ...(guePorts.length > 0 ? ['[ -d /sys/module/fou ] || modprobe fou || return 1'] : []),
    ...guePorts.map((port) => `gue ${port} || return 1`),
    ...(gre
      ? [
          '[ -d /sys/module/ip_gre ] || modprobe ip_gre || return 1',
          `[ -e /sys/class/net/${GRE_DEVICE} ] || ip ${buildGreArguments(gre).join(' ')} || return 1`,
          `ip link set ${GRE_DEVICE} up || return 1`,
        ]
      : []),
  ];
}

/** The RIP's interface may come up later. The script waits only 10 s for it, because SSH and the applications wait too. */
function renderRouteLines({ rip, via, direct, ports, hostWide }: ReturnRoute): string[] {
  const family = getFamilyOption(rip);
  const allPorts = `rule ${family} ${RETURN_TABLE} ${rip} lookup ${RETURN_TABLE} || return 1`;
  return [
    ...direct.map((address) => `rule ${family} ${RETURN_TABLE - 1} ${rip} to ${address} lookup main || return 1`),
    ...(ports?.map((port) => `replies ${family} ${rip} ${toPortSelector(port).join(' ')} || ${allPorts}`) ?? [
      allPorts,
    ]),
    "! translates || mark_replies || echo 'cannot add the rules for published ports; see lvsctl doctor' >&2",
    'tries=0',
    `until ip ${family} route replace default via ${via} table ${RETURN_TABLE} 2>/dev/null; do`,
    '  tries=$((tries + 1))',
    `  [ -n "$booting" ] && [ "$tries" -le 10 ] || return ${ROUTE_PENDING_CODE}`,
    '  sleep 1',
    'done',
    ...(hostWide ? renderHostRouteStart(via, MANAGED_PATHS.hostRoute) : []),
  ];
}

function getFamilyOption(address: Address): string {
  return `-${getFamily(address)}`;
}

function renderStopLines({ vips, guePorts, gre, returnRoute }: RealserverNetwork): string[] {
  return [
    ...vips.map((vip) => `ip addr del ${vip.address}/${vip.prefixLength} dev ${vip.device} 2>/dev/null`),
    ...guePorts.map((port) => `ip fou del port ${port} 2>/dev/null`),
    ...(gre ? [`ip link del ${GRE_DEVICE} 2>/dev/null`] : []),
    ...(returnRoute
      ? [
          'unmark_replies',
          `while ip ${getFamilyOption(returnRoute.rip)} rule del priority ${RETURN_TABLE} 2>/dev/null; do :; done`,
          `while ip ${getFamilyOption(returnRoute.rip)} rule del priority ${RETURN_TABLE - 1} 2>/dev/null; do :; done`,
          `ip ${getFamilyOption(returnRoute.rip)} route flush table ${RETURN_TABLE} 2>/dev/null`,
          ...(returnRoute.hostWide ? ["abroad ''"] : []),
        ]
      : []),
    'return 0',
  ];
}

function formatVipArguments({ address, prefixLength, device }: RealserverVip): string {
  return [`${address}/${prefixLength}`, device, ...getVipAddressOptions(address)].join(' ');
}

function indent(lines: readonly string[]): string {
  return lines.map((line) => `  ${line}`).join('\n');
}
