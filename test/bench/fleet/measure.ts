/** Measures the wall time, CPU time and peak memory of one program run. */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { readChildrenCpuMs, readTreeUsage } from '../director/processes.ts';

export interface Cost {
  readonly seconds: number;
  /** CPU time of the program and the child processes it waited for. Excludes the hosts. */
  readonly cpuSeconds: number;
  /** Peak memory, including child processes. */
  readonly memoryMb: number;
}

/** Sampling a process tree is slower than sampling one process, for which the kernel tracks the peak. */
const MEMORY_SAMPLERS = {
  alone: { everyMs: 50, memoryMb: readPeakMemoryMb },
  family: { everyMs: 500, memoryMb: (pid: number) => readTreeUsage(pid).memoryMb },
};

/** @throws Error with the program's output if its exit code is not 0 */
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

/** Reads VmHWM from proc_pid_status(5). Returns 0 if the process has exited. */
function readPeakMemoryMb(pid: number): number {
  try {
    return Number(/^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}
