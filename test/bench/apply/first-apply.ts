/** Times the first apply of dr.yaml on new machines, in turn with this tree and with release 0.6.0. */

import { execa } from 'execa';
import { buildReleasedLvsctl } from '../../compatibility/released-package.ts';
import { withFreshLab } from '../fresh-lab.ts';
import { formatGoal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber, median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { getSubjectPath } from '../subject-path.ts';

const TOPOLOGY = getSubjectPath('inventory/topologies/dr.yaml');
const MAX_RATIO = 0.5;
const DEFAULTS = { rounds: 3 };
const USAGE = `npm run bench -- first-apply [--rounds N]
Times the first apply of dr.yaml with this tree and with release 0.6.0, each time on new machines.
  --rounds  rounds of the comparison (default ${DEFAULTS.rounds})`;

function timeFirstApply(lvsctl: string): Promise<number> {
  return withFreshLab(['lb1', 'lb2', 'web1', 'web2'], async (lab) => {
    const args = ['apply', TOPOLOGY, '--yes', '-i', lab.paths.inventory];
    return (await execa(lvsctl, args, { stdin: 'ignore', timeout: 300_000 })).durationMs / 1000;
  });
}

export async function benchFirstApply(args: readonly string[]): Promise<void> {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const released = await buildReleasedLvsctl('0.6.0');
  const [now, before]: [number[], number[]] = [[], []];
  for (let round = 0; round < numbers.rounds; round++) {
    now.push(await timeFirstApply(getSubjectPath('bin/lvsctl')));
    before.push(await timeFirstApply(released));
  }
  console.log(`this tree: ${now.map(formatNumber).join(', ')} s`);
  console.log(`release 0.6.0: ${before.map(formatNumber).join(', ')} s`);
  const ratio = median(now) / median(before);
  const text = `the first apply takes ${ratio.toFixed(2)} × as long as with release 0.6.0 (goal ≤ ${MAX_RATIO})`;
  console.log(formatGoal({ text, met: ratio <= MAX_RATIO }));
}
