/** Runs a bounded number of programs at a time: a thousand realservers may go down in one moment. */
import type { RunProgram } from '../../runtime/script-runner.ts';

/** @returns as `run`; what waits and is aborted meanwhile is not started */
export function limitConcurrency(run: RunProgram, limit: number): RunProgram {
  const waiting: (() => void)[] = [];
  let running = 0;
  return async (program, signal) => {
    if (running >= limit) await new Promise<void>((resolve) => waiting.push(resolve));
    else running++;
    try {
      return await run(program, signal);
    } finally {
      const next = waiting.shift();
      if (next === undefined) running--;
      else next();
    }
  };
}
