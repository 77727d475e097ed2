/** Measures what the cluster verification and the history add to an apply. Release 0.1.0 has neither. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { buildReleasedLvsctl } from '../../compatibility/released-package.ts';
import { readWithDefaultTiming } from '../../example-text.ts';
import { parseOptionsOrExit } from '../options.ts';
import { median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const DEFAULTS = { rounds: 5 };
const USAGE = `npm run bench -- verification [--rounds N]
Times an apply that changes one weight, beside release 0.1.0.
  --rounds  the number of changes (default ${DEFAULTS.rounds})`;
const GOAL_SECONDS = 5;
const APPLY_TIMEOUT_MS = 600_000;

/** Installs the program's agent, and returns the median time of an apply that changes one weight, in seconds. */
async function timeWeightChanges(program: string, topology: string, inventory: string, rounds: number) {
  const example = readWithDefaultTiming('dr');
  const applyWeight = async (weight: number) => {
    await writeFile(topology, example.replace('weight: 2', `weight: ${weight}`));
    const startMs = performance.now();
    await execa(program, ['apply', topology, '-i', inventory, '--yes'], { stdin: 'ignore', timeout: APPLY_TIMEOUT_MS });
    return (performance.now() - startMs) / 1000;
  };
  await applyWeight(2);
  const seconds = [];
  for (let round = 0; round < rounds; round++) seconds.push(await applyWeight(3 + round));
  console.log(`${program}: ${seconds.map((value) => value.toFixed(1)).join(' ')} s`);
  return median(seconds);
}

export async function benchVerification(args: readonly string[]) {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const released = await buildReleasedLvsctl();
  const paths = getLabPaths('bench');
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-bench-'));
  try {
    await stopLab(paths);
    await startLab(paths, { profile: 'default' });
    const topology = join(folder, 'topology.yaml');
    const before = await timeWeightChanges(released, topology, paths.inventory, numbers.rounds);
    const now = await timeWeightChanges(resolve(ROOT, 'bin/lvsctl'), topology, paths.inventory, numbers.rounds);
    console.log(`release 0.1.0: ${before.toFixed(1)} s; this release: ${now.toFixed(1)} s`);
    console.log(
      `${(now / before).toFixed(2)} times as long; ${(now - before).toFixed(1)} s more (goal ≤ ${GOAL_SECONDS} s)`,
    );
  } finally {
    await stopLab(paths);
    await rm(folder, { recursive: true });
  }
}
