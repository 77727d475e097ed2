/** Measures how the cost of a change and of the agent grows with the number of services, beside keepalived. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../../../vm-lab/open-running-lab.ts';
import { readWithDefaultTiming } from '../../example-text.ts';
import { lvsctl } from '../../lab/cluster-commands.ts';
import { LARGE_DIRECTORS, RIPS, renderLargeTopology, startRealservers } from '../../lab/large-site/services.ts';
import { LVSCTL } from '../../scenarios/lvsctl-process.ts';
import { formatGoal, type Goal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { measureSupervisor, timeAgentChanges, timeKeepalivedReloads } from './director.ts';

const FIRST_STEP = 100;
/** The time until the kernel has a change varies more, and its rounds are short. */
const KERNEL_ROUNDS_PER_ROUND = 3;
const DEFAULTS = { services: 2300, rounds: 3, seconds: 60, offline: 1000 };
const USAGE = `npm run bench -- size [--services N] [--rounds N] [--seconds N] [--offline N] [--json]
Applies ${FIRST_STEP} and then N services of ${RIPS.length} realservers in the lab, and changes one line.
  --services  from 1 to 5000 (default ${DEFAULTS.services})
  --rounds    the number of changes at each size (default ${DEFAULTS.rounds})
  --seconds   how long the idle supervisor is measured (default ${DEFAULTS.seconds})
  --offline   validate and export get this many services, and ten times as many (default ${DEFAULTS.offline})`;

/** Each round gives one service another scheduler. The list starts with the one before the first round, and ends with wrr. */
function listSchedulers(rounds: number): string[] {
  return Array.from({ length: rounds + 1 }, (_, index) => ['wrr', 'lc', 'rr'][(rounds - index) % 3]);
}

/** Makes Node print its run time and its peak memory when it exits. */
const PRINT_COST = {
  NODE_OPTIONS: `--import=data:text/javascript,process.on('exit',()=>console.error(process.uptime(),process.resourceUsage().maxRSS))`,
};

function atMost(what: string, value: number, limit: number): Goal {
  return { text: `${what}: ${value.toFixed(2)} (at most ${limit})`, met: value <= limit };
}

function writeTopology(folder: string, text: string): string {
  const file = join(folder, 'topology.yaml');
  writeFileSync(file, text);
  return file;
}

/** Compares the time and the peak memory of the commands that need no cluster, at two sizes. */
async function measureOfflineCommands(folder: string, smaller: number): Promise<Goal[]> {
  const goals = [];
  for (const args of [['validate'], ['export', 'keepalived', '--director', 'lb1']]) {
    const costs = [];
    for (const services of [smaller, 10 * smaller]) {
      const file = writeTopology(folder, renderLargeTopology(services));
      const { stderr } = await execa(LVSCTL, [...args, '-t', file], { stdout: 'ignore', env: PRINT_COST });
      costs.push((stderr.split('\n').at(-1) ?? '').split(' ').map(Number));
    }
    for (const [index, what] of ['time', 'memory'].entries())
      goals.push(
        atMost(
          `${args[0]}, ${what} of ${10 * smaller} services relative to ${smaller}`,
          costs[1]![index]! / costs[0]![index]!,
          12,
        ),
      );
  }
  return [...goals, await measureInventory(folder, FIRST_STEP)];
}

/** Compares the time of `validate` for two sizes of an inventory group. */
async function measureInventory(folder: string, smaller: number): Promise<Goal> {
  const seconds = [];
  for (const count of [smaller, 10 * smaller]) {
    const hosts = Array.from({ length: count }, (_, at) => `web${at} ansible_host=10.1.${at >> 8}.${at & 255} size=2`);
    writeFileSync(join(folder, 'hosts.ini'), `[web]\n${hosts.join('\n')}\n`);
    const groups = 'inventory: hosts.ini\ngroups: { web: { inventory: web, weight_from: size } }\n';
    const file = writeTopology(folder, readWithDefaultTiming('dr').replace(/^realservers:\n(?: .*\n)+/m, groups));
    const { stderr } = await execa(LVSCTL, ['validate', file], { stdout: 'ignore', env: PRINT_COST });
    seconds.push(Number.parseFloat(stderr.split('\n').at(-1) ?? ''));
  }
  return atMost(
    `validate, time of ${10 * smaller} inventory hosts relative to ${smaller}`,
    seconds[1]! / seconds[0]!,
    12,
  );
}

async function timeApply(lab: Lab, file: string): Promise<number> {
  const startMs = performance.now();
  const { exitCode, stderr } = await lvsctl(lab, ['apply', file, '--yes']);
  if (exitCode !== 0) throw new Error(`apply exited with code ${exitCode}: ${stderr.slice(-2000)}`);
  return (performance.now() - startMs) / 1000;
}

/** Applies a topology, and returns the median time of a change of one scheduler. */
async function timeChange(
  lab: Lab,
  folder: string,
  rounds: number,
  name: string,
  render: (scheduler: string) => string,
) {
  const [initial, ...changes] = listSchedulers(rounds);
  const first = await timeApply(lab, writeTopology(folder, render(initial)));
  const seconds = [];
  for (const scheduler of changes) seconds.push(await timeApply(lab, writeTopology(folder, render(scheduler))));
  console.error(`${name}: first apply ${first.toFixed(0)} s, one-line change ${median(seconds).toFixed(1)} s`);
  return median(seconds);
}

async function measureCluster(
  lab: Lab,
  folder: string,
  { services, rounds, seconds }: typeof DEFAULTS,
): Promise<Goal[]> {
  const example = readWithDefaultTiming('dr');
  const small = await timeChange(lab, folder, rounds, 'dr.yaml', (scheduler) => example.replace('wrr', scheduler));
  await startRealservers(lab, services);
  const timeSize = (count: number) =>
    timeChange(lab, folder, rounds, `${count * RIPS.length} destinations`, (scheduler) =>
      renderLargeTopology(count, scheduler),
    );
  if (services > FIRST_STEP) await timeSize(FIRST_STEP);
  const large = await timeSize(services);
  const { cpuPercent, peakMb } = await measureSupervisor(lab, 'lb1', seconds);
  const [, ...schedulers] = listSchedulers(KERNEL_ROUNDS_PER_ROUND * rounds);
  const ours = await timeAgentChanges(lab, services, schedulers);
  const peer = await timeKeepalivedReloads(lab, join(folder, 'topology.yaml'), schedulers);
  console.error(`change in the kernel, agent: ${ours.join(', ')} s`);
  console.error(`change in the kernel, keepalived: ${peer.seconds.join(', ')} s, with ${peer.peakMb.toFixed(0)} MB`);
  return [
    atMost('one-line change relative to dr.yaml', large / small, 4),
    atMost('time until the kernel has the change, relative to keepalived', median(ours) / median(peer.seconds), 1),
    atMost('peak memory of the supervisor in MB', peakMb, 400),
    atMost('idle CPU of the supervisor in % of a core', cpuPercent, 10),
  ];
}

export async function benchSize(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  if (Math.min(...Object.values(numbers)) < 1 || numbers.services > 5000) {
    console.error(USAGE);
    process.exit(5);
  }
  await buildThisTree();
  const [folder, paths] = [mkdtempSync(join(tmpdir(), 'lvsctl-bench-')), getLabPaths('bench')];
  try {
    const offline = await measureOfflineCommands(folder, numbers.offline);
    await stopLab(paths);
    await startLab(paths, LARGE_DIRECTORS);
    const goals = [...(await measureCluster(await openLab('bench'), folder, numbers)), ...offline];
    console.log(json ? JSON.stringify({ numbers, goals }) : goals.map(formatGoal).join('\n'));
  } finally {
    await stopLab(paths);
    rmSync(folder, { recursive: true });
  }
}
