/**
 * Counts the role changes while other work competes with the directors' machines for this host's processors. The
 * programs take turns under the same load.
 */
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { withFreshLab } from '../fresh-lab.ts';
import { formatGoal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { renderTopology } from './cluster.ts';
import { BUSY_ADVERT_MS, type CpuStressResult, runCpuStress } from './cpu-stress.ts';
import { keepalived } from './keepalived.ts';
import { lvsctl } from './lvsctl.ts';
import type { Testbed } from './peer.ts';
import type { PeerName } from './plan.ts';
import { startNamespaceRealservers } from './realservers.ts';
import { formatCpuStress } from './table.ts';

const DEFAULTS = { rounds: 3, loops: 16, seconds: 60, advert: BUSY_ADVERT_MS };
const USAGE = `npm run bench -- hypervisor [--rounds N] [--loops N] [--seconds N] [--advert MS] [--release VERSION]
Counts the role changes of lvs-agent and keepalived while this host is overloaded at normal priority.
  --rounds   rounds of the comparison (default ${DEFAULTS.rounds})
  --loops    busy loops for each processor of this host (default ${DEFAULTS.loops})
  --seconds  duration of each measurement (default ${DEFAULTS.seconds})
  --advert   the advertisement interval in ms (default ${DEFAULTS.advert})`;

/** Each loop has a session of its own, like each machine, so that the scheduler's automatic groups favour none. */
function startLoops(count: number, seconds: number): void {
  for (let index = 0; index < count; index++)
    spawn('timeout', [String(seconds), 'sh', '-c', 'while :; do :; done'], { stdio: 'ignore', detached: true });
}

async function measure(testbed: Testbed, { rounds, loops, seconds }: typeof DEFAULTS): Promise<CpuStressResult[]> {
  const results: CpuStressResult[] = [];
  for (let round = 0; round < rounds; round++)
    for (const peer of [lvsctl, keepalived]) {
      await peer.install(testbed);
      const result = await runCpuStress(testbed, peer, seconds, () =>
        startLoops(loops * availableParallelism(), seconds),
      );
      console.error(formatCpuStress(result));
      results.push(result);
      await peer.remove(testbed);
    }
  return results;
}

export async function benchHypervisor(args: readonly string[]): Promise<void> {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const results = await withFreshLab(['lb1', 'lb2'], async (lab) => {
    const setting = { mode: 'dr', advertMs: numbers.advert } as const;
    const testbed = { lab, setting, topology: join(lab.paths.folder, 'topology.yaml') };
    await writeFile(testbed.topology, renderTopology(setting));
    await startNamespaceRealservers(lab, setting.mode);
    return measure(testbed, numbers);
  });
  const countChanges = (name: PeerName) =>
    median(results.filter(({ peer }) => peer === name).map(({ transitions }) => transitions));
  const [ours, theirs] = [countChanges('lvsctl'), countChanges('keepalived')];
  const text = `role changes in the median: ${ours} with lvs-agent, ${theirs} with keepalived (goal: no more)`;
  console.log(formatGoal({ text, met: ours <= theirs }));
}
