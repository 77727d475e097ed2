/**
 * `npm run demo [-- --keep] [--scale-out] [OPTIONS OF lab up]`: deploys a cluster on the lab's virtual machines, and lets
 * it fail under load. Every figure is measured in this run. Exits with code 1 if a check fails.
 */
import { execa } from 'execa';
import { stopLab } from '../vm-lab/lifecycle.ts';
import { runScaleOutDemo } from './demo/scale-out.ts';
import { LAB, lvsctl, paths, printHeading, ROOT } from './demo/steps.ts';
import { runPairDemo } from './demo/vrrp-pair.ts';

const labOptions = process.argv.slice(2).filter((word) => word !== '--keep');
const runDemo = labOptions.includes('--scale-out') ? runScaleOutDemo : runPairDemo;
const keep = process.argv.includes('--keep');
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
