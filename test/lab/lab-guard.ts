/** Outlives the test run, however that ends (^C, SIGKILL), to take its lab down: `node lab-guard.ts NAME`, until stdin ends. */
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { stopLab } from '../../vm-lab/lifecycle.ts';

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});
for await (const _ of process.stdin);
await stopLab(getLabPaths(process.argv[2]));
