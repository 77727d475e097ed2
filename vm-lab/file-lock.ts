/** One process at a time for what takes minutes and is wanted by several: a lock that ends with whoever holds it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { LabError } from './lab-error.ts';

/**
 * Runs `work` while no other process runs what names the same file; waits as long as another does. The lock is held by a child of
 * flock(1) that ends when its input does, thus also when this process is killed.
 * @throws LabError when flock cannot be started or cannot open the file
 */
export async function withFileLock<Result>(file: string, work: () => Promise<Result>): Promise<Result> {
  const holder = spawn('flock', [file, 'sh', '-c', 'echo held; exec cat'], { stdio: ['pipe', 'pipe', 'ignore'] });
  const exited = once(holder, 'close');
  // an error of spawn is told by `ended`; what is written to nobody is not an error here
  holder.stdin.on('error', () => {});
  const isLocked = await Promise.race([
    once(holder.stdout, 'data').then(() => true),
    exited.then(
      () => false,
      () => false,
    ),
  ]);
  if (!isLocked) throw new LabError(`${file} cannot be locked`, { hints: ['flock (util-linux) has to be installed'] });
  try {
    return await work();
  } finally {
    holder.stdin.end();
    await exited;
  }
}
