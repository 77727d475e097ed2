/**
 * What the tests need from this machine. A test names its needs as vitest tags, such as `{ tags: ['root', 'sshd'] }`,
 * and is left out if one is not met.
 */
import { execa } from 'execa';
import { COMPILER_PACKAGES, findMissingPackages, listRequirements } from '../vm-lab/host-packages.ts';
import { checkNamespaces, collectObstacles, listLabObstacles } from '../vm-lab/prerequisites.ts';
import { withRealtimePriority } from './realtime/priority.ts';

const CROSS_COMPILER =
  process.arch === 'arm64'
    ? {
        'x86_64-linux-gnu-gcc': 'gcc-x86-64-linux-gnu',
        '/usr/x86_64-linux-gnu/include/stdio.h': 'libc6-dev-amd64-cross',
      }
    : {
        'aarch64-linux-gnu-gcc': 'gcc-aarch64-linux-gnu',
        '/usr/aarch64-linux-gnu/include/stdio.h': 'libc6-dev-arm64-cross',
      };

/** Maps a program or a file to its Debian package. The name of each program is also a tag. */
export const TEST_PACKAGES = listRequirements({
  ...COMPILER_PACKAGES,
  ...CROSS_COMPILER,
  keepalived: 'keepalived',
  '/usr/lib/frr/vrrpd': 'frr',
  bird: 'bird2',
  sshd: 'openssh-server',
  ipvsadm: 'ipvsadm',
  nft: 'nftables',
  tcpdump: 'tcpdump',
  arping: 'arping',
  openssl: 'openssl',
  smtpd: 'opensmtpd',
  unbound: 'unbound',
  'redis-server': 'redis-server',
  nginx: 'nginx-light',
  tinyproxy: 'tinyproxy-bin',
  tmux: 'tmux',
  sudo: 'sudo',
  doas: 'opendoas',
  promtool: 'prometheus',
  'named-checkzone': 'bind9-utils',
  zsh: 'zsh',
  fish: 'fish',
  vtysh: 'frr',
  'apt-get': 'apt',
  dash: 'dash',
  man: 'man-db',
  ps: 'procps',
  python3: 'python3',
  systemctl: 'systemd',
  '/etc/services': 'netbase',
});

/** Only the soak's files need these. The name of each program is also a tag. */
export const SOAK_PACKAGES = { 'ansible-playbook': 'ansible-core', dig: 'bind9-dnsutils' };

async function explainFailure([file, ...args]: string[], reason: string): Promise<string[]> {
  return (await execa(file, args, { reject: false, timeout: 30_000 })).failed ? [reason] : [];
}

/** Maps every tag to the reasons why this machine does not meet it. */
export async function findUnmetNeeds(): Promise<Record<string, string[]>> {
  const find = async (packages, reason?: string) => {
    const missing = await findMissingPackages(packages);
    return missing.length === 0 ? [] : [reason ?? `needs Debian's ${missing.join(' and ')}`];
  };
  const toMessages = (errors) => errors.map(({ message }) => message);
  const programs = Object.entries({ ...TEST_PACKAGES, ...SOAK_PACKAGES }).filter(([name]) => !name.startsWith('/'));
  const root = process.getuid?.() === 0 ? [] : ['needs root'];
  const namespaces = toMessages(await collectObstacles([checkNamespaces()]));
  // Root's tests use no user namespace, and a container can allow only those.
  if (root.length + namespaces.length === 0)
    namespaces.push(...(await explainFailure(['unshare', '--net', '--mount', 'true'], 'needs CAP_SYS_ADMIN')));
  // Without namespaces there is no sandbox, and root's tests would act on the machine itself.
  if (root.length === 0) root.push(...namespaces);
  const linux = process.platform === 'linux' ? [] : ['needs Linux'];
  const packages = await find(TEST_PACKAGES, 'needs the missing Debian packages');
  return {
    ...Object.fromEntries(
      await Promise.all(programs.map(async ([name, from]) => [name, await find({ [name]: from })])),
    ),
    linux,
    realtime:
      linux.length > 0 ? linux : await explainFailure(withRealtimePriority(['true']), 'needs real-time priority'),
    compiler: await find(COMPILER_PACKAGES),
    'cross-compiler': await find(CROSS_COMPILER),
    root,
    namespaces,
    packages,
    // Test hosts are namespaces that run this machine's own programs.
    hosts: [...root, ...namespaces, ...packages],
    lab: [...toMessages(await listLabObstacles('uml', [])), ...packages],
  };
}

/** Returns why something with these tags cannot run, or null if it can. */
export function explainUnmet(unmet: Record<string, string[]>, tags: readonly string[]): string | null {
  return [...new Set(tags.flatMap((tag) => unmet[tag]))].join('; ') || null;
}
