/** Controls one lab machine. A machine is an ordinary process; killing it simulates a power failure. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Machine } from './hosts-and-addresses.ts';
import { READY_MARKER } from './image-files.ts';
import { LabError } from './lab-error.ts';
import { getMachineDir, type LabPaths } from './lab-paths.ts';
import type { Backend } from './lab-settings.ts';
import { findLabProcesses, type Namespace, runInLab, sendSignal } from './namespace.ts';
import type { Lab } from './open-running-lab.ts';
import { getQemuMarker, prepareQemu } from './qemu.ts';
import { enlargeReceiveQueues } from './socket-receive-buffers.ts';
import { getUmlMarker, prepareUml } from './user-mode-linux.ts';

/**
 * The time limit for a boot. User-Mode Linux takes about 30 s on an idle system, and up to ten times as long when other
 * labs are running. QEMU without KVM takes minutes.
 */
const BOOT_TIMEOUT_MS: Readonly<Record<Backend, number>> = { uml: 300_000, qemu: 1_200_000 };

/** Starts a machine without waiting for it to boot. Its disk is created on the first start and reused afterwards. */
export async function powerOn(lab: Lab, machine: Machine): Promise<void> {
  const { paths, namespace, backend, image } = lab;
  const folder = getMachineDir(paths, machine);
  const kernelArgs = [
    'rw',
    `systemd.hostname=${machine}`,
    `systemd.machine_id=${createHash('md5').update(`${folder} ${image}`).digest('hex')}`,
    'quiet',
    'net.ifnames=0',
    'systemd.show_status=false',
  ];
  const program = await (backend === 'qemu'
    ? prepareQemu(folder, machine, lab, kernelArgs)
    : prepareUml(paths, machine, lab, kernelArgs));
  const script = 'log=$1; shift; : >"$log"; setsid ip netns exec fabric "$@" </dev/null >>"$log" 2>&1 &';
  const command = ['sh', '-c', script, 'sh', getConsoleLogPath(paths, machine), ...program];
  await runInLab(namespace, command, { cwd: folder, env: { TMPDIR: '/run', HOME: '/run' } });
}

/** Kills all processes of a machine. */
export async function powerOff(namespace: Namespace, machine: Machine): Promise<void> {
  for (let waitedMs = 0; waitedMs < 5_000; waitedMs += 20) {
    const alive = await findMachineProcesses(namespace, machine);
    if (alive.length === 0) return;
    for (const { pid } of alive) sendSignal(pid, 'SIGKILL');
    await sleep(20);
  }
  throw new LabError(`cannot power off ${machine}: its processes are still running 5 s after SIGKILL`);
}

/**
 * Returns the PIDs of a machine's kernel. The search takes tens of milliseconds, so call it in advance if timing
 * matters.
 */
export async function findKernelPids(namespace: Namespace, machine: Machine): Promise<number[]> {
  return (await findMachineProcesses(namespace, machine)).filter(({ traced }) => !traced).map(({ pid }) => pid);
}

/**
 * Freezes or resumes a lab VM by sending a signal to its QEMU or kernel process. The programs inside User-Mode Linux
 * need no signal. Its kernel controls them through ptrace, so they block while it is stopped.
 */
export async function signalMachine(
  namespace: Namespace,
  machine: Machine,
  name: 'SIGSTOP' | 'SIGCONT',
): Promise<void> {
  for (const pid of await findKernelPids(namespace, machine)) sendSignal(pid, name);
}

export async function isPoweredOn(namespace: Namespace, machine: Machine): Promise<boolean> {
  return (await findMachineProcesses(namespace, machine)).length > 0;
}

/**
 * Returns whether a machine is on, off or `stalled`. A machine is `stalled` while its kernel process is stopped by a
 * signal.
 */
export async function getPowerState(namespace: Namespace, machine: Machine): Promise<'on' | 'off' | 'stalled'> {
  const alive = await findMachineProcesses(namespace, machine);
  if (alive.length === 0) return 'off';
  return alive.some(({ traced, stopped }) => stopped && !traced) ? 'stalled' : 'on';
}

/** Returns how many times the machine has finished booting since it was powered on. */
export async function countBoots(paths: LabPaths, machine: Machine): Promise<number> {
  return (await readConsole(paths, machine)).split(READY_MARKER).length - 1;
}

/**
 * Waits until the machine has booted `boots` times since it was powered on. A boot is complete when the console reports
 * that SSH and nginx are ready.
 */
export async function waitUntilBooted({ paths, namespace, backend }: Lab, machine: Machine, boots = 1): Promise<void> {
  const timeoutMs = BOOT_TIMEOUT_MS[backend];
  const deadline = performance.now() + timeoutMs;
  for (let round = 1; (await countBoots(paths, machine)) < boots; round += 1) {
    if (performance.now() > deadline)
      throw await buildBootError(paths, machine, `did not finish booting within ${timeoutMs / 1000} s`);
    // Check only once per second whether the machine has exited, because finding its processes requires a scan of all
    // of /proc.
    if (round % 10 === 0 && (await hasExited(namespace, machine)))
      throw await buildBootError(paths, machine, 'stopped unexpectedly during boot');
    await sleep(100);
  }
  if (backend === 'uml') await enlargeReceiveQueues(await findKernelPids(namespace, machine));
}

/**
 * Whether the machine's kernel has exited. The function checks several times, because a rebooting kernel re-executes
 * itself. For a short time the kernel process then has no command line and cannot be found.
 */
async function hasExited(namespace: Namespace, machine: Machine): Promise<boolean> {
  for (let attempt = 0; attempt < 5; attempt += 1) {
    if (await isPoweredOn(namespace, machine)) return false;
    await sleep(100);
  }
  return true;
}

async function buildBootError(paths: LabPaths, machine: Machine, problem: string): Promise<LabError> {
  const lines = (await readConsole(paths, machine))
    .split('\n')
    .filter((line) => /panic|can't|fail|qemu-system/i.test(line));
  return new LabError(`${machine} ${problem}`, {
    hints: [...lines.slice(-3), `console log: ${getConsoleLogPath(paths, machine)}`],
  });
}

function getConsoleLogPath(paths: LabPaths, machine: Machine): string {
  return join(getMachineDir(paths, machine), 'console.log');
}

async function readConsole(paths: LabPaths, machine: Machine): Promise<string> {
  return readFile(getConsoleLogPath(paths, machine), 'utf8').catch(() => '');
}

interface MachineProcess {
  readonly pid: number;
  /**
   * In User-Mode Linux, the VM's kernel is an ordinary process that controls the VM's programs with ptrace(2). True
   * for one of those programs, false for the kernel.
   */
  readonly traced: boolean;
  readonly stopped: boolean;
}

/** Returns the local processes that belong to a machine. They are recognized by an argument in their command line. */
export async function findMachineProcesses(namespace: Namespace, machine: Machine): Promise<MachineProcess[]> {
  const found = await Promise.all((await findLabProcesses(namespace)).map((pid) => inspectProcess(pid, machine)));
  return found.filter((process) => process !== undefined);
}

async function inspectProcess(pid: number, machine: Machine): Promise<MachineProcess | undefined> {
  try {
    const args = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0');
    if (!args.includes(getUmlMarker(machine)) && !args.includes(getQemuMarker(machine))) return undefined;
    const status = await readFile(`/proc/${pid}/status`, 'utf8');
    return { pid, traced: !/^TracerPid:\t0$/m.test(status), stopped: /^State:\tT/m.test(status) };
  } catch {
    return undefined;
  }
}
