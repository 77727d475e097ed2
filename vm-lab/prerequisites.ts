/**
 * Checks the lab's requirements that cannot be met by installing a package: CPU architecture, user namespaces and
 * memory.
 */
import { access, constants, readFile } from 'node:fs/promises';
import { arch, userInfo } from 'node:os';
import { execa } from 'execa';
import type { Machine } from './hosts-and-addresses.ts';
import { LabError } from './lab-error.ts';
import type { Backend } from './lab-settings.ts';
import { getQemuMemoryMib } from './qemu.ts';

/** The memory needed for five User-Mode Linux machines and their disk caches. An idle lab uses about 0.5 GiB. */
const UML_MEMORY_MIB = 1024;

/**
 * The sysctls that can block unprivileged user namespaces. Each entry has the sysctl name, the value that blocks the
 * namespaces, and the value that allows them.
 */
const NAMESPACE_SYSCTLS: readonly (readonly [string, string, string])[] = [
  ['kernel.unprivileged_userns_clone', '0', '1'],
  ['kernel.apparmor_restrict_unprivileged_userns', '1', '0'],
  ['user.max_user_namespaces', '0', '10000'],
];

/**
 * Checks that the local machine can run the lab.
 * @throws LabError if the platform is unsupported, memory is insufficient, or namespaces cannot be created
 */
export async function checkPrerequisites(backend: Backend, machines: readonly Machine[]): Promise<void> {
  if (process.platform !== 'linux' || arch() !== 'x64') {
    throw new LabError(`the lab requires Linux on x86_64, but this machine is ${process.platform} on ${arch()}`);
  }
  const qemuMemoryMib = machines.reduce((sum, machine) => sum + getQemuMemoryMib(machine), 0);
  await checkMemory(backend === 'qemu' ? qemuMemoryMib : UML_MEMORY_MIB);
  if (backend === 'qemu') await checkTapAccess();
  const probe = await execa('unshare', ['--user', '--map-root-user', '--net', '--mount', '--pid', '--fork', 'true'], {
    reject: false,
  });
  if (probe.failed) {
    throw new LabError(
      `user ${userInfo().username} is not allowed to create namespaces on this machine: ${probe.stderr.trim()}`,
      {
        hints: await buildNamespaceHints(),
      },
    );
  }
}

/**
 * Checks that a non-root user has subordinate user and group ID ranges. They are needed to preserve file ownership in
 * the image.
 * @throws LabError if the ranges are missing
 */
export async function checkIdRanges(): Promise<void> {
  const { uid, username } = userInfo();
  if (uid === 0) return;
  for (const file of ['/etc/subuid', '/etc/subgid']) {
    const text = await readFile(file, 'utf8').catch(() => '');
    if (text.split('\n').some((line) => line.startsWith(`${username}:`) || line.startsWith(`${uid}:`))) continue;
    throw new LabError(`cannot build the lab image: user ${username} has no subordinate ID range in ${file}`, {
      hints: [`run: sudo usermod --add-subuids 100000-165535 --add-subgids 100000-165535 ${username}`],
    });
  }
}

async function checkTapAccess(): Promise<void> {
  await access('/dev/net/tun', constants.R_OK | constants.W_OK).catch(() => {
    throw new LabError(`QEMU needs /dev/net/tun for its networks, but user ${userInfo().username} cannot open it`, {
      hints: ['run: sudo modprobe tun && sudo chmod 0666 /dev/net/tun'],
    });
  });
}

async function checkMemory(requiredMib: number): Promise<void> {
  const text = await readFile('/proc/meminfo', 'utf8');
  const availableMib = Math.floor(Number(/^MemAvailable: +(\d+) kB$/m.exec(text)?.[1] ?? 0) / 1024);
  if (availableMib < requiredMib) {
    throw new LabError(`the lab requires ${requiredMib} MiB of memory, but only ${availableMib} MiB are available`);
  }
}

async function buildNamespaceHints(): Promise<string[]> {
  const candidates = await Promise.all(
    NAMESPACE_SYSCTLS.map(async ([name, blocking, allowing]) => {
      const value = await readFile(`/proc/sys/${name.replaceAll('.', '/')}`, 'utf8').catch(() => '');
      return value.trim() === blocking ? `run: sudo sysctl -w ${name}=${allowing}` : '';
    }),
  );
  const hints = candidates.filter((hint) => hint !== '');
  return hints.length > 0
    ? hints
    : ['if this is a container, allow it to create user namespaces, or run the lab outside the container'];
}
