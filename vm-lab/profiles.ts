/** The files and boot commands by which the profiles differ. */
import {
  getAddress,
  getAddress6,
  getInterfaceName,
  isDirector,
  type Machine,
  NETWORKS,
  type Network,
  type Profile,
} from './hosts-and-addresses.ts';

export interface ProfileSetup {
  /** The contents of additional files, keyed by path. */
  readonly files: Readonly<Record<string, string>>;
  /** The shell commands that configure the network at every boot. */
  readonly boot: string;
}

export function buildProfileSetup(profile: Profile, machine: Machine): ProfileSetup {
  if (profile === 'hostile') return { files: buildHostileFiles(machine), boot: HOSTILE_BOOT };
  if (profile === 'stock') return { files: buildStockFiles(machine), boot: STOCK_BOOT };
  const commands = NETWORKS.flatMap((network) => [
    `addr add ${getAddress(machine, network)}/24 brd + dev ${getInterfaceName(network)}`,
    `addr add ${getAddress6(machine, network)}/64 dev ${getInterfaceName(network)} nodad`,
    `link set ${getInterfaceName(network)} up`,
  ]);
  return { files: {}, boot: `ip -batch - <<END\n${commands.join('\n')}\nEND\n` };
}

/** NetworkManager ignores a connection file that other users can read. */
const STOCK_BOOT = `chmod 0600 /etc/NetworkManager/system-connections/*
systemctl --no-block start firewalld.service NetworkManager.service NetworkManager-wait-online.service
`;

/** Returns one NetworkManager connection per network. A web server's default zone also allows HTTP and HTTPS. */
function buildStockFiles(machine: Machine): Record<string, string> {
  const connections = NETWORKS.map((network) => [
    `/etc/NetworkManager/system-connections/${network}.nmconnection`,
    renderConnection(machine, network),
  ]);
  const services = ['ssh', 'dhcpv6-client', 'http', 'https'].map((name) => `  <service name="${name}"/>\n`);
  const zone = `<?xml version="1.0" encoding="utf-8"?>\n<zone>\n${services.join('')}  <forward/>\n</zone>\n`;
  return {
    ...Object.fromEntries(connections),
    ...(isDirector(machine) ? {} : { '/etc/firewalld/zones/public.xml': zone }),
  };
}

function renderConnection(machine: Machine, network: Network): string {
  return `[connection]
id=${network}
type=ethernet
interface-name=${getInterfaceName(network)}

[ipv4]
method=manual
address1=${getAddress(machine, network)}/24
${network === 'front' ? `gateway=${getAddress('client', network)}\n` : ''}
[ipv6]
method=manual
address1=${getAddress6(machine, network)}/64
`;
}

const HOSTILE_BOOT = `for i in all default ${NETWORKS.map(getInterfaceName).join(' ')}; do
  echo 1 >/proc/sys/net/ipv4/conf/$i/rp_filter
done
iptables-legacy-restore </etc/lab/firewall
systemctl --no-block start systemd-networkd.service
`;

/**
 * Returns the extra files of the `hostile` profile, which resembles a hardened production host. The files enable strict
 * rp_filter both for `all` and for each interface. Both settings are needed, because the kernel uses the larger value
 * and Debian's sysctl.d sets each interface to 2 (loose).
 */
function buildHostileFiles(machine: Machine): Record<string, string> {
  const sysctls = ['all', 'default', ...NETWORKS.map(getInterfaceName)].map(
    (name) => `net.ipv4.conf.${name}.rp_filter = 1`,
  );
  const units = NETWORKS.map((network) => {
    const text = `[Match]\nName=${getInterfaceName(network)}\n\n[Network]\nAddress=${getAddress(machine, network)}/24\nIPv6AcceptRA=no\n`;
    return [`/etc/systemd/network/10-${network}.network`, text];
  });
  return {
    '/etc/sysctl.d/90-hostile.conf': `${sysctls.join('\n')}\n`,
    '/etc/lab/firewall': buildFirewallRules(machine),
    ...Object.fromEntries(units),
  };
}

/**
 * Returns firewall rules that are typical of a host that is not yet in a cluster. They allow SSH and ping. On web
 * servers, they also allow HTTP and HTTPS.
 */
function buildFirewallRules(machine: Machine): string {
  const web = isDirector(machine) ? [] : ['-A INPUT -p tcp -m multiport --dports 80,443 -j ACCEPT'];
  return `${[
    '*filter',
    ':INPUT DROP [0:0]',
    ':FORWARD ACCEPT [0:0]',
    ':OUTPUT ACCEPT [0:0]',
    '-A INPUT -i lo -j ACCEPT',
    '-A INPUT -m conntrack --ctstate INVALID -j DROP',
    '-A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT',
    '-A INPUT -p icmp -j ACCEPT',
    `-A INPUT -i ${getInterfaceName('mgmt')} -p tcp --dport 22 -j ACCEPT`,
    ...web,
    'COMMIT',
  ].join('\n')}\n`;
}
