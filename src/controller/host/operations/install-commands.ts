/** Gives the commands that install missing programs and kernel modules on each distribution. */
import type { Program, SystemFacts } from '../facts/os-and-architecture.ts';
import { findModuleCommand } from './kernel-module-packages.ts';

export type Installable = Program | 'libstdc++' | 'libatomic';

interface Distribution {
  /** An ID or ID_LIKE value from os-release(5). */
  readonly ids: readonly string[];
  readonly install: string;
  /** The packages whose name differs from {@link PACKAGES}. */
  readonly packages: Partial<Record<Installable, string>>;
}

const PACKAGES: Readonly<Record<Installable, string>> = {
  ip: 'iproute2',
  ss: 'iproute2',
  sysctl: 'procps',
  modprobe: 'kmod',
  gzip: 'gzip',
  useradd: 'shadow',
  nft: 'nftables',
  iptables: 'iptables',
  'iptables-legacy-restore': 'iptables',
  conntrackd: 'conntrack-tools',
  'libstdc++': 'libstdc++6',
  libatomic: 'libatomic1',
};

const DISTRIBUTIONS: readonly Distribution[] = [
  { ids: ['debian', 'ubuntu'], install: 'apt-get install', packages: { useradd: 'passwd', conntrackd: 'conntrackd' } },
  {
    ids: ['rhel', 'fedora', 'centos'],
    install: 'dnf install',
    // The package of iptables is called iptables in RHEL 8 and iptables-nft in RHEL 9. Both provide this name.
    packages: {
      ip: 'iproute',
      ss: 'iproute',
      sysctl: 'procps-ng',
      useradd: 'shadow-utils',
      'iptables-legacy-restore': 'iptables-legacy',
      'libstdc++': 'libstdc++',
      libatomic: 'libatomic',
    },
  },
  { ids: ['suse', 'opensuse'], install: 'zypper install', packages: {} },
  {
    ids: ['arch'],
    install: 'pacman -S',
    packages: { sysctl: 'procps-ng', 'libstdc++': 'gcc-libs', libatomic: 'gcc-libs' },
  },
];

export function listPackages(programs: readonly Installable[], system: SystemFacts): string {
  const own = findDistribution(system);
  return [...new Set(programs.map((program) => own?.packages[program] ?? PACKAGES[program]))].join(' ');
}

/** Leaves out the commands that are not known for the host's distribution. */
export function listInstallCommands(
  programs: readonly Installable[],
  modules: readonly string[],
  system: SystemFacts,
): string[] {
  const install = programs.length > 0 ? findDistribution(system)?.install : undefined;
  return [
    ...(install === undefined ? [] : [`${install} ${listPackages(programs, system)}`]),
    ...(modules.length > 0 ? [findModuleCommand(system) ?? []].flat() : []),
  ];
}

export function formatBirdInstallation(system: SystemFacts): string {
  const own = findDistribution(system);
  if (own === undefined) return 'Install the package of BIRD 2 (Debian: bird2).';
  const command = `${own.install} ${own.ids.includes('debian') ? 'bird2' : 'bird'}`;
  const epel = findEpelPackage(system);
  return epel === undefined
    ? `Install the package:\n    ${command}`
    : `Install it from EPEL:\n    ${own.install} ${epel} && ${command}`;
}

/** Only the rebuilds of RHEL have EPEL's repository as a package of their own. Fedora has BIRD itself. */
function findEpelPackage({ distribution }: SystemFacts): string | undefined {
  const [id = ''] = distribution;
  if (['rocky', 'almalinux', 'centos'].includes(id)) return 'epel-release';
  if (id !== 'ol' && !distribution.includes('rhel')) return undefined;
  return '"https://dl.fedoraproject.org/pub/epel/epel-release-latest-$(rpm -E %rhel).noarch.rpm"';
}

function findDistribution({ distribution }: SystemFacts): Distribution | undefined {
  return DISTRIBUTIONS.find(({ ids }) => ids.some((id) => distribution.includes(id)));
}
