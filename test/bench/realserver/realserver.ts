/** Counts the requests that a dying realserver hits, beside keepalived and HAProxy. */

import { setTimeout as sleep } from 'node:timers/promises';
import { runScript } from '../../../vm-lab/exec.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../../vm-lab/traffic.ts';
import { withFreshLab } from '../fresh-lab.ts';
import { formatGoal, type Goal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { BALANCERS, type Balancer, buildTopology, INIT_SECTIONS } from './balancers.ts';
import { FAULTS, type Fault, listPools, type Pool, readProbeTimes, runShell, startRealservers } from './pools.ts';
import { MACHINES, measureReboot } from './reboot.ts';
import { measureRuleCost } from './retry-rules.ts';

const DEFAULTS = { phases: 5, rate: 20, patience: 30, rounds: 15, skip: 0, programs: BALANCERS.length };
const USAGE = `npm run bench -- realserver [--phases N] [--rate N] [--patience N] [--rounds N] [--skip N] [--programs N] [--json]
Kills, restarts, freezes, disconnects and reboots one of three realservers, and counts the requests that fail or wait.
  --phases    how many faults of each kind are spread over the check interval, at most 15 (default ${DEFAULTS.phases})
  --rate      new connections per second to each pool (default ${DEFAULTS.rate})
  --patience  seconds for which a client waits for its response (default ${DEFAULTS.patience})
  --rounds    downloads with and without the rules of retry_refused (default ${DEFAULTS.rounds})
  --skip      leaves out the first N programs
  --programs  runs only N of: ${BALANCERS.map(({ name }) => name).join(', ')}`;
const LOAD = { delayedAfterMs: 500, freshSource: true };
const MAX_WAIT_MS = 2_500;

interface Result {
  readonly balancer: string;
  readonly fault: Fault;
  readonly failed: number;
  readonly delayed: number;
  /** Of the requests that started after the fault. No balancer can save one that the realserver had accepted. */
  readonly longestMs: number;
  /** The downloads that ran on the realserver when it was told to reboot. */
  readonly downloads?: { readonly running: number; readonly cut: number };
}

async function waitForProbes(lab: Lab, pools: readonly Pool[], sinceMs: number, timeoutMs: number): Promise<void> {
  const deadlineMs = Date.now() + timeoutMs;
  while ((await readProbeTimes(lab, pools)).some((atMs) => atMs < sinceMs)) {
    if (Date.now() > deadlineMs) throw new Error(`a realserver got no probe within ${timeoutMs} ms`);
    await sleep(500);
  }
}

/** Starts each fault at its phase after a probe, and returns when each was in place. */
async function startFaults(lab: Lab, pools: readonly Pool[], { intervalMs }: Balancer): Promise<number[]> {
  const probedMs = await readProbeTimes(lab, pools);
  // The shells start early, so that their start-up does not shift the phase.
  const earliestMs = Date.now() + 1_500;
  return Promise.all(
    pools.map(async ({ fault, victim, phase }, index) => {
      const offsetMs = (probedMs[index] ?? 0) + phase * intervalMs;
      const atMs = Math.round(offsetMs + Math.ceil((earliestMs - offsetMs) / intervalMs) * intervalMs);
      await sleep(Math.max(0, atMs - Date.now() - 1_500));
      const wait = `left=$((${atMs} - $(date +%s%3N))); [ $left -le 0 ] || sleep \${left}e-3`;
      return Number(await runShell(lab, `${wait}\n${FAULTS[fault].start(victim.name)}\ndate +%s%3N`));
    }),
  );
}

async function measure(lab: Lab, pools: readonly Pool[], balancer: Balancer, { rate, patience }): Promise<Result[]> {
  await balancer.start(lab, pools);
  await waitForProbes(lab, pools, Date.now(), 2 * balancer.intervalMs + 30_000);
  const loads = pools.map(({ vip }) =>
    startRequests(lab, `http://${vip}/`, { ...LOAD, timeoutMs: patience * 1000, intervalMs: 1000 / rate }),
  );
  const isWarm = ({ servers }: { servers: Record<string, { count: number }> }) =>
    Object.values(servers).filter(({ count }) => count >= 2 * rate).length === 3;
  let faultsMs: number[];
  try {
    await Promise.all(loads.map((load) => load.until(isWarm, 60_000)));
    faultsMs = await startFaults(lab, pools, balancer);
    await sleep(balancer.detectionMs + 2_000);
  } finally {
    await Promise.all(loads.map((load) => load.stop()));
  }
  await balancer.stop(lab, pools);
  await runShell(lab, pools.map(({ fault, victim }) => FAULTS[fault].end(victim.name)).join('\n'));
  const outcomes = loads.map(({ failures, delays }, index) => {
    const faultMs = faultsMs[index] ?? 0;
    const [failed = [], delayed = []] = [failures, delays].map((all) =>
      all.filter(({ endedMs }) => endedMs > faultMs - 100),
    );
    const waits = [...failed, ...delayed].flatMap(({ startedMs, endedMs }) =>
      startedMs > faultMs ? endedMs - startedMs : [],
    );
    return { fault: pools[index]?.fault, failed, delayed, waits };
  });
  return (Object.keys(FAULTS) as Fault[]).map((fault) => {
    const own = outcomes.filter((outcome) => outcome.fault === fault);
    return {
      balancer: balancer.name,
      fault,
      failed: own.flatMap(({ failed }) => failed).length,
      delayed: own.flatMap(({ delayed }) => delayed).length,
      longestMs: Math.max(0, ...own.flatMap(({ waits }) => waits)),
    };
  });
}

function listGoals(results: readonly Result[]): Goal[] {
  const countHit = ({ failed, delayed }: Result) => failed + delayed;
  return results
    .filter(({ balancer }) => balancer === 'lvsctl-init')
    .flatMap((ours) => {
      const compare = (name: string, share: number): Goal[] => {
        const other = results.find(({ balancer, fault }) => balancer === name && fault === ours.fault);
        if (other === undefined) return [];
        const ratio = countHit(ours) / countHit(other);
        const text = `${ours.fault}: ${formatNumber(ratio)} times the requests that ${name} hits (goal: ${share})`;
        return [{ text, met: ratio <= share }];
      };
      const { fault, failed, delayed, longestMs, downloads } = ours;
      if (downloads !== undefined) {
        const met = failed + delayed + downloads.cut === 0 && downloads.running > 0;
        return [{ text: `${fault}: no request fails or waits, and no download is cut`, met }];
      }
      if (fault === 'frozen') return [...compare('lvsctl-defaults', 0.2), ...compare('keepalived-same', 0.5)];
      const text = `${fault}: no request fails, and none waits more than ${MAX_WAIT_MS} ms`;
      return [{ text, met: failed === 0 && longestMs <= MAX_WAIT_MS }];
    });
}

function formatResult({ balancer, fault, failed, delayed, longestMs, downloads }: Result): string {
  const longest =
    longestMs < LOAD.delayedAfterMs ? `below ${LOAD.delayedAfterMs / 1000}` : (longestMs / 1000).toFixed(1);
  return `${balancer}, ${fault}: ${failed} failed, ${delayed} delayed, longest wait ${longest} s${downloads ? `, ${downloads.cut} of ${downloads.running} downloads cut` : ''}`;
}

export async function benchRealserver(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  if (numbers.phases < 1 || numbers.phases > 15 || numbers.rate < 1 || numbers.rounds < 1) {
    console.error(`--phases must be 1 to 15, and --rate and --rounds at least 1\n${USAGE}`);
    process.exit(5);
  }
  await buildThisTree();
  const pools = listPools(numbers.phases);
  const results: Result[] = [];
  const balancers = BALANCERS.slice(numbers.skip, numbers.skip + numbers.programs);
  const record = (own: readonly Result[]) => {
    results.push(...own);
    if (!json) console.log(own.map(formatResult).join('\n'));
  };
  // The lab's web server has port 80, which HAProxy needs.
  const freePort = (lab: Lab) => runScript(lab, 'lb1', 'systemctl stop nginx');
  const cost = await withFreshLab(['lb1'], async (lab) => {
    await freePort(lab);
    await startRealservers(lab, pools);
    for (const balancer of balancers) record(await measure(lab, pools, balancer, numbers));
    return measureRuleCost(lab, buildTopology(pools, INIT_SECTIONS), pools[0].victim, numbers.rounds);
  });
  await withFreshLab(['lb1', ...MACHINES], async (lab) => {
    await freePort(lab);
    const plan = { ...LOAD, timeoutMs: numbers.patience * 1000, intervalMs: 1000 / numbers.rate };
    for (const balancer of balancers) record([await measureReboot(lab, balancer, plan)]);
  });
  const [ours, bare, least, most] = [cost.withRules, cost.without, ...cost.spread].map(Math.round);
  const text = `a download gets ${ours} MB/s with the rules of retry_refused, and ${bare} without (${least} to ${most})`;
  const goals = [...listGoals(results), { text, met: cost.withRules >= cost.spread[0] }];
  console.log(json ? JSON.stringify({ results, cost, goals }) : goals.map(formatGoal).join('\n'));
}
