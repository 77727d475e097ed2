/**
 * Runs tests in namespaces of their own, where a mistake cannot change or starve this machine. See set-up.sh for the
 * files. It is no defence against a test that tries to get out.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { getCacheFolder } from '../../src/controller/cache-folder.ts';
import { SEARCH_PATH } from '../../vm-lab/host-packages.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const IS_ROOT = process.getuid?.() === 0;
const NAMESPACES = [
  ...(IS_ROOT ? [] : ['--map-root-user']),
  '--pid',
  '--fork',
  '--kill-child',
  '--mount',
  '--ipc',
  '--uts',
];

/** What set-up.sh has kept of the machine. Undefined outside the sandbox. */
const MACHINE = process.env['LVSCTL_TEST_MACHINE'];

export const WITH_OWN_PROC = join(import.meta.dirname, 'with-own-proc.sh');

/** The kernel kills the command when the caller ends, even by SIGKILL. */
export function untilCallerEnds(command: readonly string[]): string[] {
  return process.platform === 'linux' ? ['setpriv', '--pdeathsig', 'KILL', ...command] : [...command];
}

/**
 * Returns a command that runs `command` in a new sandbox. A machine that allows no namespaces runs it as it is, and
 * leaves out the tests that need root (needs.ts).
 * @param allowsRealtime - such sandboxes run one at a time. In any other, the kernel kills a real-time process.
 */
export function inSandbox(command: readonly string[], { allowsRealtime = false } = {}): string[] {
  if (!canCreateSandbox()) return [...command];
  const folders = [ROOT, getCacheFolder(), homedir()].map((folder) => {
    mkdirSync(folder, { recursive: true });
    return realpathSync(folder);
  });
  const realtime = allowsRealtime
    ? ['flock', '--no-fork', '--timeout', '7200', join(getCacheFolder(), 'realtime.lock')]
    : ['prlimit', '--rttime=0'];
  // Only root could return to the machine's network for a download, and only root could change that network.
  const identity = IS_ROOT
    ? [
        ...'unshare --net setpriv --bounding-set=-sys_boot,-sys_module,-sys_rawio,-sys_time sh -ec'.split(' '),
        `PATH=$0 ip link set lo up; exec "$@"`,
        SEARCH_PATH,
      ]
    : ['unshare', `--map-user=${process.getuid()}`, `--map-group=${process.getgid()}`];
  const setUp = [join(import.meta.dirname, 'set-up.sh'), ...folders];
  const sandbox = untilCallerEnds([...realtime, 'unshare', ...NAMESPACES, ...setUp, ...identity, ...command]);
  // unshare ignores SIGTERM and SIGINT. The shell does not, and takes unshare with it.
  return untilCallerEnds(['sh', '-c', '"$@"; exit', 'sandbox', ...sandbox]);
}

function canCreateSandbox(): boolean {
  return spawnSync('unshare', [...NAMESPACES, '--mount-proc', 'true'], { timeout: 30_000 }).status === 0;
}

export function isInSandbox(): boolean {
  return MACHINE !== undefined;
}

/** Starts this program again in a sandbox, and does not return. Inside a sandbox, it does nothing. */
export function enterSandbox(options: Parameters<typeof inSandbox>[1]): void {
  if (isInSandbox() || !canCreateSandbox()) return;
  process.execve('/usr/bin/env', ['env', ...inSandbox(process.argv, options)], process.env);
}

/** Returns the file and the arguments that run a download with the machine's network. */
export function withMachineNetwork(file: string, args: readonly string[]): [string, string[]] {
  return isInSandbox() && IS_ROOT ? ['nsenter', [`--net=${MACHINE}/network`, file, ...args]] : [file, [...args]];
}
