/** Times the first apply of dr.yaml on new machines. */

import { execa } from 'execa';
import { withFreshLab } from '../fresh-lab.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber, median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { getSubjectPath } from '../subject-path.ts';

const TOPOLOGY = getSubjectPath('inventory/topologies/dr.yaml');
const DEFAULTS = { rounds: 3 };
const USAGE = `npm run bench -- first-apply [--rounds N]
Times the first apply of dr.yaml, each time on new machines.
  --rounds  the number of rounds (default ${DEFAULTS.rounds})`;

function timeFirstApply(lvsctl: string): Promise<number> {
  return withFreshLab(['lb1', 'lb2', 'web1', 'web2'], async (lab) => {
    const args = ['apply', TOPOLOGY, '--yes', '-i', lab.paths.inventory];
    return (await execa(lvsctl, args, { stdin: 'ignore', timeout: 300_000 })).durationMs / 1000;
  });
}

export async function benchFirstApply(args: readonly string[]): Promise<void> {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const seconds: number[] = [];
  for (let round = 0; round < numbers.rounds; round++) seconds.push(await timeFirstApply(getSubjectPath('bin/lvsctl')));
  console.log(`first apply: ${seconds.map(formatNumber).join(', ')} s; median ${formatNumber(median(seconds))} s`);
}
