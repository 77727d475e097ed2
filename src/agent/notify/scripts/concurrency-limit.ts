/** Limits how many programs run at once, because a thousand realservers can go down at the same moment. */
import type { RunProgram } from '../../runtime/script-runner.ts';

/** @returns a runner that queues calls above the limit. A program that is aborted while queued does not start. */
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
