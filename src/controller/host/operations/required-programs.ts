/** Finds the programs that an apply would run but the host lacks, and gives the command that installs them. */
import type { DesiredHost } from '../desired/desired-host.ts';
import { isFirewalldRule } from '../desired/firewall-script.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { Program } from '../facts/os-and-architecture.ts';
import { listAcceptRules } from './firewall/accept-rules.ts';

interface Distribution {
  /** An ID or ID_LIKE value from os-release(5). */
  readonly ids: readonly string[];
  readonly install: string;
  /** The packages whose name differs from {@link PACKAGES}. */
  readonly packages: Partial<Record<Program, string>>;
}

const PACKAGES: Readonly<Record<Program, string>> = {
  ip: 'iproute2',
  sysctl: 'procps',
  modprobe: 'kmod',
  gzip: 'gzip',
  useradd: 'shadow',
  nft: 'nftables',
  iptables: 'iptables',
};

const DISTRIBUTIONS: readonly Distribution[] = [
  { ids: ['debian', 'ubuntu'], install: 'apt-get install', packages: { useradd: 'passwd' } },
  {
    ids: ['rhel', 'fedora', 'centos'],
    install: 'dnf install',
    // The package of iptables is called iptables in RHEL 8 and iptables-nft in RHEL 9. Both provide this name.
    packages: { ip: 'iproute', sysctl: 'procps-ng', useradd: 'shadow-utils' },
  },
  { ids: ['suse', 'opensuse'], install: 'zypper install', packages: {} },
  { ids: ['arch'], install: 'pacman -S', packages: { sysctl: 'procps-ng' } },
];

/** @param release - the hash of the agent release that a director should run */
export function checkPrograms(desired: DesiredHost, facts: HostFacts, release: string | null): string[] {
  const { missingPrograms, distribution } = facts.system;
  const missing = listNeeds(desired, facts, release).filter(([program]) => missingPrograms.includes(program));
  if (missing.length === 0) return [];
  const list = missing.map(([program, purpose]) => `${program} (to ${purpose})`).join(', ');
  const own = DISTRIBUTIONS.find(({ ids }) => ids.some((id) => distribution.includes(id)));
  const packages = missing.map(([program]) => own?.packages[program] ?? PACKAGES[program]).join(' ');
  const fix =
    own === undefined ? `Install the packages ${packages}.` : `Install the packages:\n    ${own.install} ${packages}`;
  return [`required programs are missing: ${list}. ${fix}`];
}

function listNeeds(desired: DesiredHost, facts: HostFacts, release: string | null): [Program, purpose: string][] {
  const { director, sysctls, modules } = desired;
  const uploads = director !== null && release !== null && !facts.agent?.releases.includes(release);
  const hasMarks = director?.listeners.some((listener) => listener.startsWith('fwm ')) ?? false;
  const hasNatRules = director?.hasNatRules ?? false;
  const needs: [isNeeded: boolean, Program, purpose: string][] = [
    [true, 'ip', 'read and set addresses and routes'],
    [Object.keys(sysctls).length > 0, 'sysctl', 'set kernel parameters'],
    [modules.some(({ name }) => facts.modules[name] !== 'loaded'), 'modprobe', 'load kernel modules'],
    [uploads, 'gzip', 'unpack the agent'],
    [director !== null && !facts.system.scriptUser, 'useradd', 'create the user for scripts'],
    [
      (hasMarks || hasNatRules) && facts.system.missingPrograms.includes('iptables'),
      'nft',
      hasMarks ? 'mark packets' : 'set up NAT',
    ],
    [
      listAcceptRules(desired, facts).some((rule) => isFirewalldRule(rule) && rule.table === 'direct'),
      'iptables',
      'let firewalld exempt balanced connections from connection tracking',
    ],
  ];
  return needs.flatMap(([isNeeded, program, purpose]) => (isNeeded ? [[program, purpose]] : []));
}
