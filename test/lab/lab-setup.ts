/**
 * Global setup for the lab tests. Removes a lab left by a killed run, and shuts the lab down afterwards, however the
 * run ends. If LVSCTL_LAB_KEEP is set, the lab stays up for the next run.
 */
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { stopLab } from '../../vm-lab/lifecycle.ts';
import { TEST_LAB } from './lab-for-tests.ts';
import { startLabGuard } from './start-lab-guard.ts';

let release = async (): Promise<void> => {};

export async function setup(): Promise<void> {
  if (process.env['LVSCTL_LAB_KEEP'] !== undefined) return;
  await stopLab(getLabPaths(TEST_LAB));
  release = startLabGuard(TEST_LAB);
}

/** A killed run does not reach this function, but the guard still notices that its stdin has closed. */
export async function teardown(): Promise<void> {
  await release();
}
