/**
 * Builds the seed, a tar archive on a machine's second disk. The seed contains the machine's host key, authorized keys
 * and network settings. In the `hostile` profile it also contains firewall rules. The seed is unpacked at first boot,
 * and its boot script runs at every boot.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import {
  getAddress,
  getAddress6,
  getInterfaceName,
  isDirector,
  type Machine,
  NETWORKS,
  type Profile,
} from './hosts-and-addresses.ts';

export interface MachineIdentity {
  readonly machine: Machine;
  readonly profile: Profile;
  /** The machine's private SSH host key, in OpenSSH format. */
  readonly hostKey: string;
  /** The SSH public key that may log in as the users `ops` and root. */
  readonly loginKey: string;
}

/** Returns the contents of a machine's individual configuration files, keyed by their path on the machine. */
export function buildSeedFiles(identity: MachineIdentity): Record<string, string> {
  return {
    '/etc/hostname': `${identity.machine}\n`,
    '/etc/hosts': `127.0.0.1 localhost\n::1 localhost\n127.0.1.1 ${identity.machine}\n`,
    '/etc/ssh/ssh_host_ed25519_key': identity.hostKey,
    '/root/.ssh/authorized_keys': identity.loginKey,
    '/home/ops/.ssh/authorized_keys': identity.loginKey,
    '/etc/lab/boot': buildBootScript(identity),
    ...(identity.profile === 'hostile' ? buildHostileFiles(identity.machine) : {}),
  };
}

/**
 * Writes the tar archive with a machine's individual configuration files, and returns the path of the archive. All
 * files are owned by root and writable only by root. sshd accepts these permissions even for the authorized keys of the
 * user `ops`.
 */
export async function writeSeed(identity: MachineIdentity, folder: string): Promise<string> {
  const root = join(folder, 'seed');
  for (const [path, text] of Object.entries(buildSeedFiles(identity))) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  }
  const tar = join(folder, 'seed.tar');
  const paths = Object.keys(buildSeedFiles(identity)).map((path) => `.${path}`);
  await execa('tar', ['-cf', tar, '--owner=0', '--group=0', '--mode=u=rw,go=r', '-C', root, ...paths]);
  return tar;
}

/**
 * Builds the script that configures a machine's network at every boot. The User-Mode Linux kernel names the interfaces
 * vec0 to vec2, so the script renames them to eth0 to eth2.
 */
function buildBootScript({ machine, profile }: MachineIdentity): string {
  const lines = NETWORKS.flatMap((network, index) => [
    `link set vec${index} name ${getInterfaceName(network)}`,
    ...(profile === 'hostile'
      ? []
      : [
          `addr add ${getAddress(machine, network)}/24 brd + dev ${getInterfaceName(network)}`,
          `addr add ${getAddress6(machine, network)}/64 dev ${getInterfaceName(network)} nodad`,
          `link set ${getInterfaceName(network)} up`,
        ]),
  ]);
  const identity = `chmod 0600 /etc/ssh/ssh_host_ed25519_key
chmod 0700 /root/.ssh
hostname ${machine}
modprobe ipv6
ip -batch - <<END
${lines.join('\n')}
END
${isDirector(machine) ? DISABLE_GRO : ''}`;
  return profile === 'hostile' ? `${identity}${HOSTILE_BOOT}` : identity;
}

/**
 * The shell commands that disable generic receive offload (GRO). This is needed because the User-Mode Linux network
 * driver corrupts packets that GRO has merged when a director forwards them.
 */
const DISABLE_GRO = `for i in ${NETWORKS.map(getInterfaceName).join(' ')}; do ethtool -K $i gro off; done
`;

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
