/**
 * Keeps a cluster changing under load, and tracks the memory, descriptors and disk use of the agents: flapping checks,
 * drains, blocks, applies, failovers, and watchers that come and go.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { runScript } from '../../../vm-lab/exec.ts';
import { MACHINES } from '../../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../../vm-lab/traffic.ts';
import { withFreshLab } from '../fresh-lab.ts';
import { enforcePromises, formatGoal, type Goal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { getSubjectPath } from '../subject-path.ts';
import { findPeaks, levelsOff } from './level.ts';

const DEFAULTS = { minutes: 30 };
const USAGE = `npm run bench -- churn [--minutes N]
Keeps a cluster changing under load, and shows whether the agents' memory, descriptors and disk use level off.
  --minutes  duration; 0 runs one round (default ${DEFAULTS.minutes})`;
const DIRECTORS = ['lb1', 'lb2'] as const;
const MEASURES = ['memory (MiB)', 'descriptors', 'disk (KiB)'];
const ROUNDS_PER_FAILOVER = 4;

/** Prints the three measures, and then the processes, so that a restart cannot pass for a level use. */
const SAMPLE_SCRIPT = `pids=$(cat /sys/fs/cgroup/system.slice/lvs-vrrp.service/cgroup.procs; systemctl show -P MainPID lvs-agent)
for pid in $pids; do cat /proc/$pid/smaps_rollup; done | awk '/^Pss:/ { sum += $2 } END { print sum / 1024 }'
for pid in $pids; do ls /proc/$pid/fd; done | wc -l
du -skc /var/lib/lvs-agent /run/lvs-agent | tail -n 1 | cut -f 1
echo $pids`;

/** Rejects web3's checks in every other second. Clients are not affected. */
const FLAP_SCRIPT = `for _ in 1 2 3 4 5; do
  for action in -I -D; do
    iptables-legacy $action INPUT -p tcp -d 10.77.1.23 --dport 80 -j REJECT --reject-with tcp-reset
    sleep 1
  done
done`;

/** Every other round has a service with a new name and check, so that anything that is kept per key would grow. */
function renderTopology(round: number): string {
  const extra = `{ listen: '10.77.1.100:443', mode: dr, checks: [{ http: '/index.html?${round}', port: 80 }] }`;
  return `cluster: bench
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, weight: ${1 + (round % 3)} }
  web3: { rip: 10.77.1.23 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
check_defaults: { interval: 250ms, retries: 0, rise: 1, flap_damping: false }
services:
  http: { listen: '10.77.1.100:80', mode: dr, checks: [{ http: /index.html }], notify: { down: [/bin/true] } }
${round % 2 === 0 ? '' : `  round${round}: ${extra}\n`}`;
}

function runLvsctl({ paths }: Lab, args: readonly string[], options = {}) {
  const files = ['-t', join(paths.folder, 'topology.yaml'), '-i', paths.inventory];
  return execa(getSubjectPath('bin/lvsctl'), [...args, ...files], { stdin: 'ignore', timeout: 300_000, ...options });
}

async function applyRound(lab: Lab, round: number): Promise<void> {
  await writeFile(join(lab.paths.folder, 'topology.yaml'), renderTopology(round));
  await runLvsctl(lab, ['apply', '--yes', '--allow-removals', '1']);
}

async function watch(lab: Lab, args: readonly string[], killSignal: NodeJS.Signals): Promise<void> {
  const { timedOut, stderr } = await runLvsctl(lab, args, { timeout: 6_000, killSignal, reject: false });
  if (!timedOut) throw new Error(`lvsctl ${args[0]} ended early: ${stderr}`);
}

async function runRound(lab: Lab, round: number): Promise<void> {
  const client = `198.51.${round >> 8}.${round & 255}`;
  const commands = [['drain', 'web1'], ['block', client], ['undrain', 'web1'], ['unblock', client]]; // biome-ignore format: short
  const operate = async () => {
    for (const args of commands) await runLvsctl(lab, args);
  };
  const signal = round % 2 === 0 ? 'SIGINT' : 'SIGKILL';
  await Promise.all([
    runScript(lab, 'web3', FLAP_SCRIPT),
    operate(),
    watch(lab, ['events', '--follow'], signal),
    watch(lab, ['status', '--watch', '--json'], signal),
  ]);
  await applyRound(lab, round);
  if (round % ROUNDS_PER_FAILOVER === 0) await runLvsctl(lab, ['failover', '--yes', '--no-wait']);
}

/** @param samples - the lines of {@link SAMPLE_SCRIPT} after each round */
function evaluate(director: string, samples: readonly string[][]): Goal[] {
  const levels = MEASURES.map((measure, index) => {
    const values = samples.map((lines) => Number(lines[index]));
    const text = `${director}, ${measure}, peak of each third: ${findPeaks(values).map(formatNumber).join(', ')}`;
    return { text, met: levelsOff(values) };
  });
  const processes = new Set(samples.map((lines) => lines.at(-1)));
  return [...levels, { text: `${director}: no process was restarted`, met: processes.size === 1 }];
}

async function churn(lab: Lab, minutes: number): Promise<Goal[]> {
  await applyRound(lab, 0);
  const requests = startRequests(lab, 'http://10.77.1.100/', { freshSource: true, intervalMs: 50, timeoutMs: 5_000 });
  const samples = { lb1: [] as string[][], lb2: [] as string[][] };
  try {
    for (let round = 1, endMs = Date.now() + minutes * 60_000; round === 1 || Date.now() < endMs; round++) {
      await runRound(lab, round);
      for (const director of DIRECTORS)
        samples[director].push((await runScript(lab, director, SAMPLE_SCRIPT)).split('\n'));
      console.error(
        `round ${round}: ${DIRECTORS.map((name) => samples[name].at(-1)?.slice(0, -1).join(' ')).join(', ')}`,
      );
    }
  } finally {
    await requests.stop();
  }
  const { failed, sent } = await requests.report;
  return [
    ...DIRECTORS.flatMap((director) => evaluate(director, samples[director])),
    {
      text: `${failed} of ${sent} requests failed in ${samples.lb1.length} rounds`,
      met: failed === 0,
      isPromise: true,
    },
  ];
}

export async function benchChurn(args: readonly string[]): Promise<void> {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const goals = await withFreshLab(MACHINES, (lab) => churn(lab, numbers.minutes));
  enforcePromises(goals);
  console.log(goals.map(formatGoal).join('\n'));
}
