/** Starts the director's processes for benchmarks, and reads their resource usage from /proc. */

import { type ChildProcess, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AGENT_NODE_OPTIONS, VRRP_NODE_OPTIONS } from '../../../src/controller/host/desired/agent-units.ts';
import { withRealtimePriority } from '../../realtime/priority.ts';
import { getSubjectPath, isEarlierRelease } from '../subject-path.ts';

const DIST = getSubjectPath('dist');
/** The unit of CPU times in /proc. sysconf(_SC_CLK_TCK) is 100 on all supported systems. */
const TICK_MS = 10;

/** Files shared by the supervisor and the VRRP process. */
export interface DirectorFiles {
  readonly config: string;
  readonly vrrpSocket: string;
}

export function getDirectorFiles(folder: string): DirectorFiles {
  return { config: join(folder, 'config.json'), vrrpSocket: join(folder, 'vrrp.sock') };
}

/** @param folder - the directory that contains config.json */
export function startSupervisor(folder: string, nodeOptions: readonly string[] = []): ChildProcess {
  const { config, vrrpSocket } = getDirectorFiles(folder);
  const paths = ['--config', config, '--socket', join(folder, 'control.sock'), '--vrrp-socket', vrrpSocket];
  const program = [
    process.execPath,
    ...(isEarlierRelease() ? [] : AGENT_NODE_OPTIONS),
    ...nodeOptions,
    join(DIST, 'agent.mjs'),
  ];
  return startProcess([...program, ...paths, '--handover', join(folder, 'handover')]);
}

/**
 * Starts the VRRP process with the memory limits and scheduling policy of its systemd unit.
 * @param prefix - a wrapper command, such as `taskset -c 0`
 */
export function startVrrp(folder: string, prefix: readonly string[] = []): ChildProcess {
  const { config, vrrpSocket } = getDirectorFiles(folder);
  const paths = ['--config', config, '--socket', vrrpSocket, '--handover', join(folder, 'handover')];
  const stateFiles = ['--protections', join(folder, 'hmac.json'), '--clocks', join(folder, 'clocks.json')];
  const program = [process.execPath, ...VRRP_NODE_OPTIONS, join(DIST, 'vrrp.mjs'), ...paths, ...stateFiles];
  const { instances } = JSON.parse(readFileSync(config, 'utf8')).config;
  return startProcess([...prefix, ...withRealtimePriority(program, instances.length)]);
}

/** The process inherits stdout and stderr, which are shown if the benchmark produces no result. */
export function startProcess(command: readonly string[]): ChildProcess {
  const [file = '', ...args] = command;
  return spawn(file, args, { stdio: ['ignore', 'inherit', 'inherit'] });
}

/** Sends SIGTERM and waits for the process to exit. Sends SIGKILL after 10 s. */
export async function stopProcess(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  child.kill('SIGTERM');
  const timer = setTimeout(() => child.kill('SIGKILL'), 10_000);
  await exited;
  clearTimeout(timer);
}

export interface Usage {
  /** User and system CPU time. */
  readonly cpuMs: number;
  readonly memoryMb: number;
}

/** Returns the total CPU time of all exited descendants of this process. */
export function readChildrenCpuMs(): number {
  const stat = readProcStat(process.pid);
  return (Number(stat[13] ?? 0) + Number(stat[14] ?? 0)) * TICK_MS;
}

/** Returns the CPU time of a process and of its exited descendants. */
export function readCpuMsWithChildren(pid: number): number {
  const ticks = readProcStat(pid).slice(11, 15);
  return ticks.reduce((sum, field) => sum + Number(field), 0) * TICK_MS;
}

/** Returns the combined usage of a process and its descendants. */
export function readTreeUsage(pid: number): Usage {
  const all = findProcessTree(pid).map(readProcessUsage);
  return {
    cpuMs: all.reduce((sum, { cpuMs }) => sum + cpuMs, 0),
    memoryMb: all.reduce((sum, { memoryMb }) => sum + memoryMb, 0),
  };
}

function findProcessTree(pid: number): number[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const parents = new Map(pids.map((name) => [Number(name), readParentPid(name)]));
  const found = [pid];
  for (const item of found) for (const [child, parent] of parents) if (parent === item) found.push(child);
  return found;
}

function readParentPid(pid: string): number {
  return Number(readProcStat(Number(pid))[1] ?? 0);
}

/**
 * Returns the fields of proc_pid_stat(5) after the process name, which may contain spaces. Empty if the process has
 * exited.
 */
function readProcStat(pid: number): string[] {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return text.slice(text.lastIndexOf(')') + 2).split(' ');
  } catch {
    return [];
  }
}

function readProcessUsage(pid: number): Usage {
  const stat = readProcStat(pid);
  let resident = 0;
  try {
    resident = Number(/^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? 0);
  } catch {
    resident = 0;
  }
  return { cpuMs: (Number(stat[11] ?? 0) + Number(stat[12] ?? 0)) * TICK_MS, memoryMb: resident / 1024 };
}
