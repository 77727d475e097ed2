/**
 * Builds the seed, a tar archive on a machine's second disk. The seed contains the machine's host key, authorized keys
 * and network settings. It also contains the files of the lab's profile. The seed is unpacked at first boot,
 * and its boot script runs at every boot.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { getInterfaceName, isDirector, type Machine, NETWORKS, type Profile } from './hosts-and-addresses.ts';
import type { Backend } from './lab-settings.ts';
import { buildProfileSetup } from './profiles.ts';

export interface MachineIdentity {
  readonly machine: Machine;
  readonly profile: Profile;
  readonly backend: Backend;
  /** The machine's private SSH host key, in OpenSSH format. */
  readonly hostKey: string;
  /** The SSH public key that may log in as the users `ops` and root. */
  readonly loginKey: string;
}

/** Returns the contents of a machine's individual configuration files, keyed by their path on the machine. */
export function buildSeedFiles(identity: MachineIdentity): Record<string, string> {
  const { files, boot } = buildProfileSetup(identity.profile, identity.machine);
  const forwardsUnderUml = identity.backend === 'uml' && isDirector(identity.machine);
  return {
    '/etc/hostname': `${identity.machine}\n`,
    '/etc/hosts': `127.0.0.1 localhost\n::1 localhost\n127.0.1.1 ${identity.machine}\n`,
    '/etc/ssh/ssh_host_ed25519_key': identity.hostKey,
    '/root/.ssh/authorized_keys': identity.loginKey,
    '/home/ops/.ssh/authorized_keys': identity.loginKey,
    '/etc/lab/boot': `${buildBootScript(identity)}${boot}${forwardsUnderUml ? DISABLE_GRO : ''}`,
    ...files,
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

/** Builds the part of the boot script that all profiles share. The User-Mode Linux kernel names its interfaces vecN. */
function buildBootScript({ machine, backend }: MachineIdentity): string {
  const identity = `chmod 0600 /etc/ssh/ssh_host_ed25519_key
chmod 0700 /root/.ssh
hostname ${machine}
`;
  if (backend === 'qemu') return `${identity}${RESTORE_LABELS}`;
  const renames = NETWORKS.map((network, index) => `link set vec${index} name ${getInterfaceName(network)}`);
  return `${identity}[ -e /proc/net/if_inet6 ] || modprobe ipv6
ip -batch - <<END
${renames.join('\n')}
END
`;
}

/** Restores the SELinux labels of the files from the seed. Unpacking gives each file the label of its folder. */
const RESTORE_LABELS = `! selinuxenabled || restorecon -R /etc/ssh /etc/hosts /etc/hostname /root /home /etc/NetworkManager /etc/firewalld
`;

/**
 * The shell commands that disable generic receive offload (GRO). This is needed because the User-Mode Linux network
 * driver corrupts packets that GRO has merged when a director forwards them. The driver turns GRO on whenever an
 * interface comes up, so these commands must run last, and cannot leave that step to systemd-networkd.
 */
const DISABLE_GRO = `for i in ${NETWORKS.map(getInterfaceName).join(' ')}; do ip link set $i up; ethtool -K $i gro off; done
`;
