/** The file probe passes if the file exists. The probe fails if the path cannot be accessed. */
import { stat } from 'node:fs/promises';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { runAttempt } from './probe-attempt.ts';

/**
 * The stat calls in progress, by path. Only one call runs per path at a time, so that a hung file system does not block
 * more and more threads.
 */
const pendingStats = new Map<string, Promise<string | undefined>>();

export function runFileProbe(spec: ProbeSpec, path: string, signal: AbortSignal): Promise<ProbeResult> {
  return runAttempt({ ...spec, address: path }, signal, (attempt) => {
    void statOnce(path).then((problem) => {
      attempt.isDenial = true;
      attempt.settle(problem);
    });
    return () => {};
  });
}

function statOnce(path: string): Promise<string | undefined> {
  const current = pendingStats.get(path) ?? findFileProblem(path).finally(() => pendingStats.delete(path));
  pendingStats.set(path, current);
  return current;
}

async function findFileProblem(path: string): Promise<string | undefined> {
  try {
    await stat(path);
    return undefined;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' || code === 'ENOTDIR' ? `${path} does not exist` : `cannot access ${path}: ${message}`;
  }
}
