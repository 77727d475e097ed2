/** One run of a program: how long it took, and what it took of this machine meanwhile. */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { readChildrenCpuMs, readTreeUsage } from '../director/processes.ts';

export interface Cost {
  readonly seconds: number;
  /** Processor time of it and of what it has started and waited for: not that of the hosts. */
  readonly cpuSeconds: number;
  /** At most, with all programs that it has started. */
  readonly memoryMb: number;
}

/** Looking at a family of processes takes longer than at one, which remembers its peak itself. */
const MEMORY_SAMPLERS = {
  alone: { everyMs: 50, memoryMb: readPeakMemoryMb },
  family: { everyMs: 500, memoryMb: (pid: number) => readTreeUsage(pid).memoryMb },
};

/** @throws Error with what it said when it does not end with 0 */
export async function measureCost(
  command: readonly string[],
  kind: keyof typeof MEMORY_SAMPLERS,
  env: Readonly<Record<string, string>> = {},
): Promise<Cost> {
  const { everyMs, memoryMb: sampleMemory } = MEMORY_SAMPLERS[kind];
  const [file = '', ...args] = command;
  const [startedMs, cpuMs] = [performance.now(), readChildrenCpuMs()];
  const child = execa(file, args, { stdin: 'ignore', all: true, env });
  let memoryMb = 0;
  const timer = setInterval(() => {
    memoryMb = Math.max(memoryMb, sampleMemory(child.pid ?? 0));
  }, everyMs);
  try {
    await child;
    const seconds = (performance.now() - startedMs) / 1000;
    return { seconds, cpuSeconds: (readChildrenCpuMs() - cpuMs) / 1000, memoryMb };
  } finally {
    clearInterval(timer);
  }
}

/** proc_pid_status(5); 0 when it is gone. */
function readPeakMemoryMb(pid: number): number {
  try {
    return Number(/^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}
