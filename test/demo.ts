/**
 * `npm run demo [-- --keep] [--scale-out] [OPTIONS OF lab up]`: deploys a cluster on the lab's virtual machines, and lets
 * it fail under load. Every figure is measured in this run. Exits with code 1 if a check fails.
 */
import { execa } from 'execa';
import { ROUTER_PACKAGES } from '../vm-lab/bgp-router.ts';
import { COMPILER_PACKAGES } from '../vm-lab/host-packages.ts';
import { stopLab } from '../vm-lab/lifecycle.ts';
import { collectObstacles, ensurePrerequisites } from '../vm-lab/prerequisites.ts';
import { PRINTED_PROGRESS } from '../vm-lab/progress.ts';
import { runScaleOutDemo } from './demo/scale-out.ts';
import { LAB, lvsctl, paths, printHeading, ROOT } from './demo/steps.ts';
import { runPairDemo } from './demo/vrrp-pair.ts';

const labOptions = process.argv.slice(2).filter((word) => word !== '--keep');
const runDemo = labOptions.includes('--scale-out') ? runScaleOutDemo : runPairDemo;
const keep = process.argv.includes('--keep');

const backend = labOptions.some((word) => /^(--backend=)?qemu$/.test(word)) ? 'qemu' : 'uml';
const packages = { ...COMPILER_PACKAGES, ...(runDemo === runScaleOutDemo && ROUTER_PACKAGES) };
const [obstacle] = await collectObstacles([ensurePrerequisites(PRINTED_PROGRESS, packages, backend, [])]);
if (obstacle !== undefined) {
  console.error([`error: ${obstacle.message}`, ...obstacle.hints].join('\n  '));
  console.error('The demo needs the lab. To try lvsctl on your own hosts instead, read docs/first-cluster.md.');
  process.exit(1);
}

try {
  await execa('node', ['bin/build.ts'], { cwd: ROOT, stdio: 'inherit' });
  await stopLab(paths);
  await runDemo(labOptions);
} catch (error) {
  console.error(`\nThe demo failed: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
} finally {
  if (keep) console.log(`\nThe lab is still running. To stop it, run: bin/lvsctl lab down --name ${LAB}`);
  else {
    printHeading('Stop the lab.');
    await lvsctl(['lab', 'down', '--name', LAB]).catch(() => (process.exitCode = 1));
  }
}
