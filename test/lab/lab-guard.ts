/**
 * `node lab-guard.ts NAME`: waits until stdin closes, then shuts the lab down. It outlives the test run, even after
 * Ctrl-C or SIGKILL.
 */
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { stopLab } from '../../vm-lab/lifecycle.ts';

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});
for await (const _ of process.stdin);
await stopLab(getLabPaths(process.argv[2]));
