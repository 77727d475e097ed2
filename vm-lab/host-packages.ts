/**
 * Lists the programs that the test lab needs on the computer that hosts its VMs, with their Debian packages. Missing
 * packages are installed automatically if the user has permission. Otherwise the install command is printed.
 */
import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { LabError } from './lab-error.ts';
import type { Backend } from './lab-settings.ts';
import type { ProgressReporter } from './progress.ts';

/** Maps a program name or a file path to the Debian package that provides it. */
export type PackageRequirements = Readonly<Record<string, string>>;

const BACKEND_PROGRAMS: Readonly<Record<Backend, PackageRequirements>> = {
  uml: { 'linux.uml': 'user-mode-linux' },
  qemu: { 'qemu-system-x86_64': 'qemu-system-x86', 'qemu-img': 'qemu-utils' },
};

const REQUIRED_PROGRAMS: PackageRequirements = {
  mmdebstrap: 'mmdebstrap',
  unshare: 'util-linux',
  nsenter: 'util-linux',
  taskset: 'util-linux',
  ip: 'iproute2',
  ethtool: 'ethtool',
  socat: 'socat',
  ssh: 'openssh-client',
  'ssh-keygen': 'openssh-client',
  'mkfs.ext4': 'e2fsprogs',
  tar: 'tar',
  // These programs are for testing the lab's services by hand. They must be installed on the host computer, because the
  // lab's client is not a VM but a network namespace on that computer.
  curl: 'curl',
  ping: 'iputils-ping',
};

/** The programs that a non-root user needs to preserve file ownership in the disk image. */
const NON_ROOT_PROGRAMS: PackageRequirements = { newuidmap: 'uidmap', newgidmap: 'uidmap' };

/**
 * The search path for programs: PATH plus the sbin directories. Debian installs `ip` and `mkfs.ext4` in the sbin
 * directories, which are not in the PATH of a non-root user.
 */
export const SEARCH_PATH = [process.env['PATH'] || '/usr/bin:/bin', '/usr/sbin', '/sbin'].join(':');

export const COMPILER_PACKAGES: PackageRequirements = { gcc: 'gcc', '/usr/include/stdio.h': 'libc6-dev' };

const IS_ROOT = process.getuid?.() === 0;
const INSTALL = ['apt-get', 'install', '--yes', '--no-install-recommends'];

/** @param extra - requirements in addition to those of the lab */
export function listRequirements(extra: PackageRequirements = {}, backend: Backend = 'uml'): PackageRequirements {
  return { ...REQUIRED_PROGRAMS, ...BACKEND_PROGRAMS[backend], ...(!IS_ROOT && NON_ROOT_PROGRAMS), ...extra };
}

export async function canInstallPackages(): Promise<boolean> {
  const canPromptForSudo = process.stdin.isTTY && process.stderr.isTTY && (await isProgram('sudo'));
  return (IS_ROOT || canPromptForSudo) && (await isProgram('apt-get'));
}

export async function describeMissingPackages(missing: readonly string[]): Promise<LabError> {
  const hint = (await isProgram('apt-get'))
    ? `run as root: ${[...INSTALL, ...missing].join(' ')}`
    : 'this machine has no apt-get; use Debian, for example in a virtual machine';
  return new LabError(`these Debian packages are missing: ${missing.join(' ')}`, { hints: [hint] });
}

/**
 * Installs missing packages.
 * @param extra - requirements in addition to those of the lab
 * @throws LabError with the install command if packages are missing and cannot be installed automatically
 */
export async function ensureHostPackages(
  progress: ProgressReporter,
  extra: PackageRequirements = {},
  backend: Backend = 'uml',
): Promise<void> {
  const required = listRequirements(extra, backend);
  const missing = await findMissingPackages(required);
  if (missing.length === 0) return;
  if (!(await canInstallPackages())) throw await describeMissingPackages(missing);
  progress.update('packages', `installing ${missing.join(' ')}`);
  await runInstaller(IS_ROOT ? [] : ['sudo'], [...INSTALL, ...missing]);
  const stillMissing = await findMissingPackages(required);
  if (stillMissing.length > 0)
    throw new LabError(`required packages are still missing after the installation: ${stillMissing.join(' ')}`);
  progress.done('packages', `installed ${missing.join(' ')}`);
}

/**
 * The script that installs the packages. A temporary policy-rc.d prevents the installation from starting services, and
 * the services that it enables are disabled again. If the first attempt fails, the script updates the package lists and
 * tries again, because a new machine has no package lists.
 */
const INSTALL_SCRIPT = `set -eu
export DEBIAN_FRONTEND=noninteractive
policy=/usr/sbin/policy-rc.d
list_boot_links() { find /etc/systemd/system /etc/rc?.d -type l \\( -path '*.wants/*' -o -name 'S??*' \\) 2>/dev/null || :; }
before=$(list_boot_links)
own_policy=
clean_up() {
  [ -z "$own_policy" ] || rm -f $policy
  list_boot_links | grep -vxF "$before" | while read -r link; do
    case $link in
      /etc/rc*) update-rc.d "\${link##*/S??}" disable ;;
      *) rm -f "$link" ;;
    esac
  done
}
trap clean_up EXIT
if [ ! -e $policy ]; then
  own_policy=1
  printf '#!/bin/sh\\nexit 101\\n' >$policy
  chmod 755 $policy
fi
"$@" || { apt-get update && "$@"; }`;

async function runInstaller(privilege: readonly string[], install: readonly string[]): Promise<void> {
  const [file = '', ...args] = [...privilege, 'sh', '-c', INSTALL_SCRIPT, 'sh', ...install];
  const result = await execa(file, args, { stdin: 'inherit', all: true, reject: false });
  if (!result.failed) return;
  const hints = [...result.all.trim().split('\n').slice(-3), `run: ${[...privilege, ...install].join(' ')}`];
  throw new LabError('cannot install the packages that the lab requires', { hints });
}

export async function findMissingPackages(required: PackageRequirements): Promise<string[]> {
  const found = await Promise.all(
    Object.keys(required).map((name) => (name.startsWith('/') ? isFile(name) : isProgram(name))),
  );
  return [...new Set(Object.values(required).filter((_, index) => !found[index]))].sort();
}

async function isFile(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

async function isProgram(name: string): Promise<boolean> {
  const candidates = SEARCH_PATH.split(':').map((folder) => join(folder, name));
  const found = await Promise.all(
    candidates.map((path) =>
      access(path, constants.X_OK).then(
        () => true,
        () => false,
      ),
    ),
  );
  return found.includes(true);
}
