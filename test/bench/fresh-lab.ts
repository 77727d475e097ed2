/** Gives a measurement machines on which no other program has left anything. */
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../../vm-lab/open-running-lab.ts';

export async function withFreshLab<Result>(
  machines: readonly Machine[],
  work: (lab: Lab) => Promise<Result>,
): Promise<Result> {
  const paths = getLabPaths('bench');
  await stopLab(paths);
  await startLab(paths, { profile: 'default', machines });
  try {
    return await work(await openLab(paths.name));
  } finally {
    await stopLab(paths);
  }
}
