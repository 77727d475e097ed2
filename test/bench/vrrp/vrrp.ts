/** Compares how the cost of VRRP grows with the number of instances in lvsctl and in keepalived. */

import { LargePair } from '../../netns/vrrp/large-pair.ts';
import { formatGoal, type Goal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { buildThisTree } from '../subject.ts';
import { measurePair, type PairResult } from './measure.ts';

const SIZES = [100, 250, 500, 1000];
/** A larger size is not tried after this, so that the benchmark cannot saturate the machine. */
const MAX_CPU_PERCENT = 40;
const SMALLER_SECONDS = 30;
const DEFAULTS = { instances: 1000, seconds: 180 };
const USAGE = `npm run bench -- vrrp [--instances N] [--seconds N] [--json]
Runs two VRRP daemons in network namespaces at normal priority, with ${SIZES.join(', ')} instances. Needs root.
  --instances  the largest size, from 1 to 1020 (default ${DEFAULTS.instances})
  --seconds    how long the idle CPU and the roles are watched at the largest size (default ${DEFAULTS.seconds})`;

function formatRow({ program, instances, master, backup, moves, takeoverMs }: PairResult): string {
  const cpu = `CPU ${master.cpuPercent.toFixed(1)} % as MASTER, ${backup.cpuPercent.toFixed(1)} % as BACKUP`;
  const memory = `${Math.max(master.memoryMb, backup.memoryMb).toFixed(0)} MiB`;
  return `${program.padEnd(10)} ${String(instances).padStart(4)} instances: ${cpu}, ${memory}, ${moves} role changes, takeover ${(takeoverMs / 1000).toFixed(2)} s`;
}

function evaluateGoals(results: readonly PairResult[]): Goal[] {
  const all = results.filter(({ program }) => program === 'lvsctl');
  const [smallest, ours, theirs] = [all[0], all.at(-1), results.at(-1)];
  if (smallest === undefined || ours === undefined || theirs === undefined) return [];
  const atMost = (what: string, value: number, limit: number): Goal => ({
    text: `${ours.instances} instances, ${what}: ${value.toFixed(2)} (at most ${limit})`,
    met: value <= limit,
  });
  const maxGrowth = (120 * ours.instances) / smallest.instances / 100; // Linear growth, plus a fifth.
  return [
    ...(['master', 'backup'] as const).flatMap((role) => {
      const [cpu, name] = [ours[role].cpuPercent, role.toUpperCase()];
      return [
        atMost(`${name} CPU in % of a core`, cpu, 10),
        atMost(`${name} CPU relative to ${smallest.instances} instances`, cpu / smallest[role].cpuPercent, maxGrowth),
        atMost(`${name} CPU relative to keepalived`, cpu / theirs[role].cpuPercent, 2),
        atMost(`${name} memory in MB`, ours[role].memoryMb * 1.048576, 100),
      ];
    }),
    atMost('takeover time relative to keepalived', ours.takeoverMs / theirs.takeoverMs, 1.1),
    { text: 'no role moved by itself', met: all.every(({ moves, misplacedVips }) => moves + misplacedVips === 0) },
  ];
}

export async function benchVrrp(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  if (process.getuid?.() !== 0 || numbers.instances < 1 || numbers.instances > 1020 || numbers.seconds < 1) {
    console.error(USAGE);
    process.exit(5);
  }
  await buildThisTree();
  const results: PairResult[] = [];
  for (const instances of [...SIZES.filter((size) => size < numbers.instances), numbers.instances]) {
    if (results.some(({ master, backup }) => Math.max(master.cpuPercent, backup.cpuPercent) > MAX_CPU_PERCENT)) {
      console.error(`not trying ${instances} instances: a daemon used more than ${MAX_CPU_PERCENT} % of a core`);
      process.exitCode = 1;
      break;
    }
    const seconds = instances === numbers.instances ? numbers.seconds : Math.min(numbers.seconds, SMALLER_SECONDS);
    for (const program of ['lvsctl', 'keepalived'] as const) {
      const pair = new LargePair({ instances });
      const result = await measurePair(pair, program, instances, seconds).finally(() => pair.close());
      results.push(result);
      if (!json) console.log(formatRow(result));
    }
  }
  const goals = evaluateGoals(results);
  console.log(json ? JSON.stringify({ numbers, results, goals }) : `\n${goals.map(formatGoal).join('\n')}`);
}
