/** Reads basic host information: CPU architecture, kernel, distribution, C library, systemd and SELinux. */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

/** The programs that lvsctl runs on hosts, apart from a shell, coreutils and systemctl. */
const PROGRAMS = [
  'ip',
  'ss',
  'sysctl',
  'modprobe',
  'gzip',
  'useradd',
  'nft',
  'iptables',
  'iptables-legacy-restore',
  'conntrackd',
] as const;
export type Program = (typeof PROGRAMS)[number];

export interface SystemFacts {
  /** null unless it is supported, matches the kernel, and has its dynamic loader installed. */
  readonly architecture: 'x64' | 'arm64' | null;
  /** As in `uname -m`. It is null before Linux 6.1, where it would cost a process. */
  readonly machine: string | null;
  /** The kernel release, as printed by `uname -r`. */
  readonly kernel: string;
  /** ID and ID_LIKE from os-release(5), such as `['ubuntu', 'debian']`. Empty if unknown. */
  readonly distribution: readonly string[];
  readonly systemd: boolean;
  /** The glibc version, such as `2.36`. null if it was not queried or the C library is not glibc. */
  readonly glibc: string | null;
  readonly libstdcxx: boolean;
  readonly libatomic: boolean;
  /** Set if the SELinux policy denies executable memory to services, even if SELinux is only permissive at present. */
  readonly deniesExecmem?: true;
  readonly missingPrograms: readonly Program[];
  /** Whether the system user `lvs-script` exists. The agent runs check and notify scripts as this user. */
  readonly scriptUser: boolean;
}

export interface SystemQuery {
  /** If this release is installed, the script saves the process that reads the glibc version. */
  readonly release: string | null;
}

/** The SELinux booleans that deny `execmem`, in the reference policy (Debian) and in the policy of Fedora and RHEL. */
const EXECMEM_DENIALS = ['selinux allow_execmem 0', 'selinux deny_execmem 1'];

export const systemFact: Fact<SystemQuery, Omit<SystemFacts, 'scriptUser'>> = {
  name: 'system',
  script: ({ release }) => `read -r v </proc/sys/kernel/osrelease && printf 'kernel %s\\n' "$v"
[ ! -r /proc/sys/kernel/arch ] || { read -r v </proc/sys/kernel/arch && printf 'machine %s\\n' "$v"; }
[ ! -r /etc/os-release ] || while IFS='=' read -r k v; do case $k in ID | ID_LIKE) echo "os $v" ;; esac; done </etc/os-release
[ ! -e /lib64/ld-linux-x86-64.so.2 ] || echo arch x64
[ ! -e /lib/ld-linux-aarch64.so.1 ] || echo arch arm64
for v in ${PROGRAMS.join(' ')}; do command -v $v >/dev/null || echo "missing $v"; done
[ ! -d /run/systemd/system ] || echo systemd
for f in /sys/fs/selinux/booleans/*_execmem; do [ ! -r "$f" ] || { read -r v k <"$f"; echo "selinux \${f##*/} $v"; }; done
for v in libstdc++.so.6 libatomic.so.1; do for f in /usr/lib/*-linux-gnu /usr/lib64 /usr/lib; do [ ! -e $f/$v ] || echo $v; done; done
${release === null ? ':' : `[ -d '/opt/lvs-agent/releases/${release}' ] || getconf GNU_LIBC_VERSION 2>/dev/null || :`}`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const findValue = (word: string) => lines.find((line) => line.startsWith(`${word} `))?.slice(word.length + 1);
    const machine = findValue('machine') ?? null;
    return {
      architecture: detectArchitecture(machine, lines),
      machine,
      kernel: findValue('kernel') ?? '',
      distribution: parseDistribution(lines),
      systemd: lines.includes('systemd'),
      glibc: findValue('glibc') ?? null,
      libstdcxx: lines.includes('libstdc++.so.6'),
      libatomic: lines.includes('libatomic.so.1'),
      ...(EXECMEM_DENIALS.some((line) => lines.includes(line)) ? { deniesExecmem: true } : {}),
      missingPrograms: PROGRAMS.filter((program) => lines.includes(`missing ${program}`)),
    };
  },
};

/** ID and ID_LIKE of os-release. ID comes first, unless ID_LIKE is one word and precedes it in the file. */
function parseDistribution(lines: readonly string[]): string[] {
  const values = lines.filter((line) => line.startsWith('os ')).map((line) => line.slice(3).replace(/["']/g, ''));
  const words = values
    .toSorted((a, b) => a.split(' ').length - b.split(' ').length)
    .flatMap((value) => value.split(' '));
  return [...new Set(words.filter((word) => word !== ''))];
}

const MACHINES = { x64: 'x86_64', arm64: 'aarch64' };

/** A loader must match the kernel's machine type, because an emulator or cross compiler may install others. */
function detectArchitecture(machine: string | null, lines: readonly string[]): SystemFacts['architecture'] {
  const loaders = (['x64', 'arm64'] as const).filter((name) => lines.includes(`arch ${name}`));
  return loaders.find((name) => machine === null || MACHINES[name] === machine) ?? null;
}
