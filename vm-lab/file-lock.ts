/** An inter-process lock that is released automatically when its holder exits. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { LabError } from './lab-error.ts';

/**
 * Runs `work` with an exclusive lock on `file`. Waits as long as another process holds the lock. A flock(1) child
 * process holds the lock and exits when its stdin closes. The lock is therefore released even if this process is
 * killed.
 * @throws LabError if flock cannot be started or cannot open the file
 */
export async function withFileLock<Result>(file: string, work: () => Promise<Result>): Promise<Result> {
  const holder = spawn('flock', [file, 'sh', '-c', 'echo held; exec cat'], { stdio: ['pipe', 'pipe', 'ignore'] });
  const exited = once(holder, 'close');
  // Ignore errors on stdin, because a failure to start `flock` is already reported through the `exited` promise.
  holder.stdin.on('error', () => {});
  const isLocked = await Promise.race([
    once(holder.stdout, 'data').then(() => true),
    exited.then(
      () => false,
      () => false,
    ),
  ]);
  if (!isLocked)
    throw new LabError(`cannot lock ${file}`, {
      hints: ['check that its directory is writable and that flock (package util-linux) is installed'],
    });
  try {
    return await work();
  } finally {
    holder.stdin.end();
    await exited;
  }
}
