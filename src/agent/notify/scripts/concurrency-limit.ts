/** Limits how many programs run at once, because a thousand realservers can go down at the same moment. */
import { createSemaphore } from '../../../model/semaphore.ts';
import type { RunProgram } from '../../runtime/script-runner.ts';

/**
 * Wraps a program runner so that at most `limit` programs run at once. Further calls wait in a queue. A program that is
 * aborted while queued does not start.
 */
export function limitConcurrency(run: RunProgram, limit: number): RunProgram {
  const semaphore = createSemaphore(limit);
  return (program, signal) => semaphore.run(() => run(program, signal));
}
