/** Checks that this machine can run the lab, and installs its packages. */
import { existsSync } from 'node:fs';
import { access, constants, readFile } from 'node:fs/promises';
import { arch, userInfo } from 'node:os';
import { execa } from 'execa';
import {
  canInstallPackages,
  describeMissingPackages,
  ensureHostPackages,
  findMissingPackages,
  listRequirements,
  type PackageRequirements,
} from './host-packages.ts';
import type { Machine } from './hosts-and-addresses.ts';
import { LabError } from './lab-error.ts';
import { getCacheDir } from './lab-paths.ts';
import type { Backend } from './lab-settings.ts';
import type { ProgressReporter } from './progress.ts';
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
 * Installs the missing packages, unless the lab could not run even with them.
 * @param extra - requirements in addition to those of the lab
 * @throws LabError with every obstacle and its fix
 */
export async function ensurePrerequisites(
  progress: ProgressReporter,
  extra: PackageRequirements,
  backend: Backend,
  machines: readonly Machine[],
): Promise<void> {
  const obstacles = await listLabObstacles(backend, machines);
  const missing = await findMissingPackages(listRequirements(extra, backend));
  if (missing.length > 0 && !(await canInstallPackages())) obstacles.push(await describeMissingPackages(missing));
  if (obstacles.length > 0) {
    const hints = obstacles.flatMap((obstacle) => [obstacle.message, ...obstacle.hints.map((hint) => `  ${hint}`)]);
    throw new LabError('cannot run the lab on this machine', { hints });
  }
  await ensureHostPackages(progress, extra, backend);
}

/** Returns the obstacles that no package removes. */
export async function listLabObstacles(backend: Backend, machines: readonly Machine[]): Promise<LabError[]> {
  if (process.platform !== 'linux' || arch() !== 'x64')
    return [new LabError(`the lab requires Linux on x86_64, but this machine is ${process.platform} on ${arch()}`)];
  const qemuMemoryMib = machines.reduce((sum, machine) => sum + getQemuMemoryMib(machine), 0);
  return collectObstacles([
    checkNamespaces(),
    ...(backend === 'qemu' ? [checkMemory(qemuMemoryMib), checkTapAccess()] : [checkMemory(UML_MEMORY_MIB)]),
    // Only the build of an image needs the ranges.
    ...(existsSync(getCacheDir()) ? [] : [checkIdRanges()]),
  ]);
}

/** Waits for all checks, and returns the LabErrors that they throw. */
export async function collectObstacles(checks: readonly Promise<unknown>[]): Promise<LabError[]> {
  return (await Promise.allSettled(checks)).flatMap((result) => {
    if (result.status === 'fulfilled') return [];
    if (result.reason instanceof LabError) return [result.reason];
    throw result.reason;
  });
}

/** @throws LabError if the user cannot create namespaces */
export async function checkNamespaces(): Promise<void> {
  const args = ['--user', '--map-root-user', '--net', '--mount', '--pid', '--fork', 'true'];
  const { failed, stderr, originalMessage } = await execa('unshare', args, { reject: false, timeout: 30_000 });
  if (!failed) return;
  const cause = stderr.trim() || originalMessage || 'unshare did not finish';
  throw new LabError(`this user cannot create namespaces (${cause})`, {
    hints: await buildNamespaceHints(),
  });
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
      return value.trim() === blocking
        ? `add ${name}=${allowing} to a file in /etc/sysctl.d, and run: sudo sysctl --system`
        : '';
    }),
  );
  const hints = candidates.filter((hint) => hint !== '');
  return hints.length > 0
    ? hints
    : ['if this is a container, allow it to create user namespaces, or run the lab outside the container'];
}
