/**
 * Manages the user, network, mount and PID namespaces of a lab. One process (`unshare`), called the holder, keeps the
 * namespaces alive. The networks, the machines and the client all exist inside the namespaces, so killing the holder
 * removes the whole lab.
 *
 * The holder's network namespace acts as the lab's client. The bridges and the machines' veth pairs are in a second
 * network namespace, `fabric`. That namespace has no addresses, so it cannot answer ARP requests meant for a machine.
 */
import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { access, readdir, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { SEARCH_PATH } from './host-packages.ts';
import { LabError } from './lab-error.ts';
import type { LabPaths } from './lab-paths.ts';

/**
 * The script that runs as PID 1 of the lab and reaps orphaned processes. It mounts a tmpfs on /run, which stores the
 * machines' memory and the name of the `fabric` network namespace.
 */
const INIT_SCRIPT = `set -eu
mount -t tmpfs -o mode=755,size=90% lab /run
mkdir /run/netns /run/uml
ip link set lo up
ip netns add fabric
: > "$1"
while :; do sleep 3600 & wait $! || :; done`;

export interface Namespace {
  /** The PID, on the local machine, of the process that keeps the lab's namespaces alive. */
  readonly pid: number;
}

/**
 * Returns the namespaces of a lab, or undefined if the process that keeps them alive is not running. The command line
 * of that process is checked, because another process may have reused the PID.
 */
export async function findNamespace(paths: LabPaths): Promise<Namespace | undefined> {
  const pid = Number(await readFile(paths.pidFile, 'utf8').catch(() => ''));
  if (!(pid > 1)) return undefined;
  const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
  return commandLine.startsWith('unshare\0') && commandLine.includes(getReadyFilePath(paths)) ? { pid } : undefined;
}

/**
 * Creates the namespaces of a lab.
 * @throws LabError if the local machine does not allow creating the namespaces
 */
export async function openNamespace(paths: LabPaths): Promise<Namespace> {
  const log = openSync(join(paths.folder, 'namespace.log'), 'w');
  const unshare = 'unshare --user --map-root-user --net --mount --pid --fork --mount-proc --kill-child';
  const script = `echo $$ > "$1" && exec ${unshare} sh -c "$3" keeper "$2"`;
  const holder = spawn('sh', ['-c', script, 'sh', paths.pidFile, getReadyFilePath(paths), INIT_SCRIPT], {
    detached: true,
    stdio: ['ignore', log, log],
    env: { ...process.env, PATH: SEARCH_PATH },
  });
  closeSync(log);
  holder.unref();
  const pid = holder.pid;
  if (pid === undefined) throw new LabError('cannot create the namespaces of the lab: failed to start sh');
  for (let waitedMs = 0; waitedMs < 10_000; waitedMs += 10) {
    if (await exists(getReadyFilePath(paths))) return { pid };
    if (holder.exitCode !== null) break;
    await sleep(10);
  }
  const output = await readFile(join(paths.folder, 'namespace.log'), 'utf8');
  throw new LabError(`cannot create the namespaces of the lab: ${output.trim() || 'timed out after 10 s'}`);
}

/** Returns the command prefix for running as root in the client's network namespace, with the local file system. */
export function buildClientPrefix({ pid }: Namespace): string[] {
  return ['nsenter', `--target=${pid}`, '--user', '--net', '--preserve-credentials', '--'];
}

/** Returns the command prefix for running in all of the lab's namespaces, including mount and PID. */
export function buildLabPrefix({ pid }: Namespace): string[] {
  const processes = `--pid=/proc/${pid}/ns/pid_for_children`;
  return ['nsenter', `--target=${pid}`, '--user', '--net', '--mount', processes, '--preserve-credentials', '--'];
}

/** Runs a command in the lab's namespaces and returns its standard output. */
export async function runInLab(
  namespace: Namespace,
  command: readonly string[],
  options: { readonly input?: string; readonly cwd?: string; readonly env?: Readonly<Record<string, string>> } = {},
): Promise<string> {
  const [file = '', ...prefix] = buildLabPrefix(namespace);
  const env = { ...options.env, PATH: SEARCH_PATH };
  const { stdout } = await execa(file, [...prefix, ...command], { input: '', ...options, env });
  return stdout;
}

/**
 * Returns the PIDs of all processes in the lab's user namespace. These are the machines and any other process that
 * entered the namespace.
 */
export async function findLabProcesses(namespace: Namespace): Promise<number[]> {
  const namespaceId = await readlink(`/proc/${namespace.pid}/ns/user`).catch(() => undefined);
  return namespaceId === undefined ? [] : findProcessesInNamespace(namespaceId);
}

/**
 * Kills the holder, and waits until the lab's machines have exited. The holder takes the lab's PID 1 with it, and the
 * kernel then kills the other processes of that PID namespace. A command that has only entered the client's network
 * belongs to its caller, and stays.
 */
export async function closeNamespace({ pid }: Namespace): Promise<void> {
  // A stopped holder cannot start PID 1 between the next two lines.
  sendSignal(pid, 'SIGSTOP');
  const init = (await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8').catch(() => '')).trim();
  // The holder leads a process group. That includes PID 1, even before it has asked to die with the holder.
  sendSignal(-pid, 'SIGKILL');
  // PID 1 becomes a zombie only after all other processes of its namespace have exited.
  const isRunning = async () => /^State:\t[^ZX]/m.test(await readFile(`/proc/${init}/status`, 'utf8').catch(() => ''));
  for (let waitedMs = 0; init !== '' && (await isRunning()); waitedMs += 20) {
    if (waitedMs >= 10_000) throw new LabError(`cannot stop the lab: process ${init} still runs 10 s after SIGKILL`);
    await sleep(20);
  }
}

/** Sends a signal. A process that has already exited is ignored. */
export function sendSignal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ESRCH')) throw error;
  }
}

async function findProcessesInNamespace(namespaceId: string): Promise<number[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const namespaceIds = await Promise.all(pids.map((pid) => readlink(`/proc/${pid}/ns/user`).catch(() => undefined)));
  return pids.filter((_, index) => namespaceIds[index] === namespaceId).map(Number);
}

function getReadyFilePath(paths: LabPaths): string {
  return join(paths.folder, 'ready');
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
