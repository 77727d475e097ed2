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
/** Each round changes the scheduler of one service. The last round restores it. */
const ROUNDS = ['rr', 'lc', 'wrr'];
/** The time until the kernel has a change varies more, and its rounds are short. */
const KERNEL_ROUNDS = [...ROUNDS, ...ROUNDS, ...ROUNDS];
const DEFAULTS = { services: 2300 };
const USAGE = `npm run bench -- size [--services N] [--json]
Applies ${FIRST_STEP} and then N services of ${RIPS.length} realservers in the lab, and changes one line.
  --services  from ${FIRST_STEP} to 5000 (default ${DEFAULTS.services})`;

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

/** Compares the time and the peak memory of the commands that need no cluster, at 1,000 and 10,000 services. */
async function measureOfflineCommands(folder: string): Promise<Goal[]> {
  const goals = [];
  for (const args of [['validate'], ['export', 'keepalived', '--director', 'lb1']]) {
    const costs = [];
    for (const services of [1_000, 10_000]) {
      const file = writeTopology(folder, renderLargeTopology(services));
      const { stderr } = await execa(LVSCTL, [...args, '-t', file], { stdout: 'ignore', env: PRINT_COST });
      costs.push((stderr.split('\n').at(-1) ?? '').split(' ').map(Number));
    }
    for (const [index, what] of ['time', 'memory'].entries())
      goals.push(
        atMost(`${args[0]}, ${what} of 10,000 services relative to 1,000`, costs[1]![index]! / costs[0]![index]!, 12),
      );
  }
  return goals;
}

async function timeApply(lab: Lab, file: string): Promise<number> {
  const startMs = performance.now();
  const { exitCode, stderr } = await lvsctl(lab, ['apply', file, '--yes']);
  if (exitCode !== 0) throw new Error(`apply exited with code ${exitCode}: ${stderr.slice(-2000)}`);
  return (performance.now() - startMs) / 1000;
}

/** Applies a topology, and returns the median time of a change of one scheduler. */
async function timeChange(lab: Lab, folder: string, name: string, render: (scheduler: string) => string) {
  const first = await timeApply(lab, writeTopology(folder, render('wrr')));
  const seconds = [];
  for (const scheduler of ROUNDS) seconds.push(await timeApply(lab, writeTopology(folder, render(scheduler))));
  console.error(`${name}: first apply ${first.toFixed(0)} s, one-line change ${median(seconds).toFixed(1)} s`);
  return median(seconds);
}

async function measureCluster(lab: Lab, folder: string, services: number): Promise<Goal[]> {
  const example = readWithDefaultTiming('dr');
  const small = await timeChange(lab, folder, 'dr.yaml', (scheduler) => example.replace('wrr', scheduler));
  await startRealservers(lab, services);
  const timeSize = (count: number) =>
    timeChange(lab, folder, `${count * RIPS.length} destinations`, (scheduler) =>
      renderLargeTopology(count, scheduler),
    );
  await timeSize(FIRST_STEP);
  const large = await timeSize(services);
  const { cpuPercent, peakMb } = await measureSupervisor(lab, 'lb1');
  const ours = await timeAgentChanges(lab, services, KERNEL_ROUNDS);
  const peer = await timeKeepalivedReloads(lab, join(folder, 'topology.yaml'), KERNEL_ROUNDS);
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
  if (numbers.services < FIRST_STEP || numbers.services > 5000) {
    console.error(USAGE);
    process.exit(5);
  }
  await buildThisTree();
  const [folder, paths] = [mkdtempSync(join(tmpdir(), 'lvsctl-bench-')), getLabPaths('bench')];
  try {
    const offline = await measureOfflineCommands(folder);
    await stopLab(paths);
    await startLab(paths, LARGE_DIRECTORS);
    const goals = [...(await measureCluster(await openLab('bench'), folder, numbers.services)), ...offline];
    console.log(json ? JSON.stringify({ numbers, goals }) : goals.map(formatGoal).join('\n'));
  } finally {
    await stopLab(paths);
    rmSync(folder, { recursive: true });
  }
}
