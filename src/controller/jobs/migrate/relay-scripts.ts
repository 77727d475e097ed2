/**
 * The shell scripts that keep requests alive while VIPs move to or from keepalived. Does no I/O.
 *
 * Connection sync is too slow for a request that is under way. Between two agents, the new MASTER therefore relays the
 * packets of unknown connections to the old one (see the agent's failover-connection-relay.ts). keepalived cannot do
 * either half of that, so these scripts set up both halves for a few seconds. Each first schedules its own removal with
 * a systemd timer, so nothing stays behind if lvsctl is killed.
 */
import { type Address, type Family, formatEndpoint, getFamily, PROTOCOL_NUMBERS } from '../../../model/address.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { quote } from '../../transport/shell/quote.ts';

export interface RelayedListener extends Listener {
  /** The old MASTER's own address on the network of the VIP. */
  readonly to: Address;
}

const UNIT = 'lvsctl-relay';
const CHAIN = 'LVSCTL-RELAY';
const NFT_TABLE = 'inet lvsctl_relay';
/** The routing table and the first firewall mark. 0x4c4d is "LM" in ASCII. */
const ROUTING_TABLE = 0x4c4d;
const FIRST_MARK = 0x4c4d_0000;
const SYSCTL_FOLDER = '/proc/sys/net/ipv4/vs';

/** The script is a file, because systemd does not preserve a complex command line when it reloads its units. */
const REMOVAL_FILE = `/run/${UNIT}-removal`;

/** Runs the scheduled removal now. It does nothing if none is scheduled. */
export const END_RELAY_SCRIPT = `if [ -e ${REMOVAL_FILE} ]; then
  sh ${REMOVAL_FILE}
  systemctl stop ${UNIT}.timer 2>/dev/null || :
fi`;

/** @param values - shell words whose values `script` reads as `$1`, `$2` and so on */
function scheduleRemoval(script: string, afterSeconds: number, values = ''): string {
  const timer = `--on-active=${afterSeconds} --timer-property=AccuracySec=1s --timer-property=RemainAfterElapse=no`;
  return `(umask 077; printf '%s\\n' "set -- ${values}" ${quote(script)} 'rm "$0"' >${REMOVAL_FILE})
systemd-run --quiet --collect --unit=${UNIT} ${timer} /bin/sh ${REMOVAL_FILE}`;
}

function listFamilies(addresses: readonly Address[]): Family[] {
  return [...new Set(addresses.map(getFamily))];
}

/**
 * Makes the old MASTER accept client packets after it has lost the VIPs. A VIP on the loopback would do that too, but
 * the host would then answer ARP requests for it. A routing rule for the transport protocol does not apply to ARP.
 */
export function renderAcceptScript(listeners: readonly Listener[], seconds: number): string {
  const families = listFamilies(listeners.map(({ address }) => address));
  const removal = families.map(
    (family) => `while ip -${family} rule del lookup ${ROUTING_TABLE} 2>/dev/null; do :; done
ip -${family} route flush table ${ROUTING_TABLE}`,
  );
  const rules = listeners.map(
    ({ address, protocol }) =>
      `ip -${getFamily(address)} rule add pref 9 to ${address} ipproto ${PROTOCOL_NUMBERS[protocol]} lookup ${ROUTING_TABLE}`,
  );
  return [
    END_RELAY_SCRIPT,
    scheduleRemoval(removal.join('\n'), seconds),
    ...families.map((family) => `ip -${family} route replace local default dev lo table ${ROUTING_TABLE}`),
    ...new Set(rules),
  ].join('\n');
}

/**
 * Makes the new MASTER forward the TCP packets of unknown connections to the old MASTER. The IPVS service is
 * persistent, so that `sync_persist_mode` keeps its entries from overwriting those of the old MASTER.
 */
export function renderRelayScript(listeners: readonly RelayedListener[], seconds: number): string {
  const destinations = [...new Set(listeners.map(({ to }) => to))];
  const getMark = (to: Address): number => FIRST_MARK + destinations.indexOf(to);
  const formatService = (to: Address): string => `-f ${getMark(to)}${getFamily(to) === 6 ? ' -6' : ''}`;
  const rules = listeners.map((listener) => ({ ...listener, mark: getMark(listener.to) }));
  const families = listFamilies(destinations);
  const restore = (family: Family, variant: string, lines: readonly string[]): string =>
    `printf '%s\\n' '*mangle' ${lines.map(quote).join(' ')} COMMIT | ip${family === 6 ? '6' : ''}tables${variant}-restore -w --noflush`;
  // expire_nodest_conn removes the entries of relayed connections, so that their clients get a reset and do not hang.
  const removal = `cd ${SYSCTL_FOLDER}
if [ "$3" = nft ]; then nft delete table ${NFT_TABLE}; else
${families.map((family) => restore(family, '"$3"', [`-D INPUT -j ${CHAIN}`, `-F ${CHAIN}`, `-X ${CHAIN}`])).join('\n')}
fi
echo "$1" >sloppy_tcp
read -r expiry <expire_nodest_conn
echo 1 >expire_nodest_conn
${destinations.map((to) => `ipvsadm -D ${formatService(to)}`).join('\n')}
sleep 0.2
echo "$expiry" >expire_nodest_conn
echo "$2" >sync_persist_mode`;
  const addChain = (family: Family): string =>
    restore(family, '"$firewall"', [
      `:${CHAIN} - [0:0]`,
      ...rules.filter(({ to }) => getFamily(to) === family).map(formatIptablesRule),
      `-A INPUT -j ${CHAIN}`,
    ]);
  // The input hook comes after the rules that set the marks of services, and before IPVS.
  const table = `table ${NFT_TABLE} {\nchain input {\ntype filter hook input priority -140;\n${rules.map(formatNftRule).join('\n')}\n}\n}`;
  return `${END_RELAY_SCRIPT}
command -v ipvsadm >/dev/null || { echo 'ipvsadm is not installed' >&2; exit 1; }
if nft -c add table ${NFT_TABLE} 2>/dev/null; then firewall=nft
elif command -v iptables-legacy-restore >/dev/null; then firewall=-legacy
elif command -v iptables-restore >/dev/null; then firewall=
else echo 'neither nft nor iptables is installed' >&2; exit 1; fi
cd ${SYSCTL_FOLDER}
${scheduleRemoval(removal, seconds, '$(cat sloppy_tcp) $(cat sync_persist_mode) $firewall')}
echo 1 >sloppy_tcp
echo 1 >sync_persist_mode
${destinations.map((to) => `ipvsadm -A ${formatService(to)} -s rr -p 60\nipvsadm -a ${formatService(to)} -r ${quote(formatEndpoint(to, 0))} -g`).join('\n')}
if [ "$firewall" = nft ]; then echo ${quote(table)} | nft -f -; else
${families.map(addChain).join('\n')}
fi`;
}

type MarkedListener = Listener & { readonly mark: number };

function formatIptablesRule({ address, port, lastPort = port, mark }: MarkedListener): string {
  const ports = port === 0 ? '' : ` --dport ${port}:${lastPort}`;
  return `-A ${CHAIN} -d ${address} -p tcp${ports} ! --syn -j MARK --set-mark ${mark}`;
}

function formatNftRule({ address, port, lastPort, mark }: MarkedListener): string {
  const ports = port === 0 ? '' : ` tcp dport ${port}${lastPort === undefined ? '' : `-${lastPort}`}`;
  const destination = `${getFamily(address) === 6 ? 'ip6' : 'ip'} daddr ${address}`;
  return `${destination}${ports} tcp flags & (fin|syn|rst|ack) != syn meta mark set ${mark}`;
}
