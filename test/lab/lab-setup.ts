/**
 * Global setup for the lab tests. Removes a lab left by a killed run, and shuts the lab down afterwards, however the
 * run ends. If LVSCTL_LAB_KEEP is set, the lab stays up for the next run.
 */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { stopLab } from '../../vm-lab/lifecycle.ts';
import { TEST_LAB } from './lab-for-tests.ts';

const GUARD = fileURLToPath(new URL('./lab-guard.ts', import.meta.url));

let release = async (): Promise<void> => {};

export async function setup(): Promise<void> {
  if (process.env['LVSCTL_LAB_KEEP'] !== undefined) return;
  await stopLab(getLabPaths(TEST_LAB));
  const guard = spawn(process.execPath, [GUARD, TEST_LAB], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  const ended = new Promise((resolve) => guard.on('close', resolve));
  guard.unref();
  release = async () => {
    guard.ref();
    guard.stdin.end();
    await ended;
  };
}

/** A killed run does not reach this function, but the guard still notices that its stdin has closed. */
export async function teardown(): Promise<void> {
  await release();
}
