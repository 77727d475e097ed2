/**
 * Measures the CPU time of a whole director per forwarded connection: with lvs-agent, with keepalived and with bare
 * IPVS. Every measurement gets new machines, so that each program runs with its own sysctls.
 */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runScript } from '../../../vm-lab/exec.ts';
import { getAddress } from '../../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../../vm-lab/traffic.ts';
import { findMachineProcesses } from '../../../vm-lab/virtual-machine.ts';
import { readCpuMsWithChildren } from '../director/processes.ts';
import { REALSERVERS, renderTopology, SERVICE_URL, VIP } from '../failover/cluster.ts';
import { getOtherDirector, waitForStableCluster } from '../failover/directors.ts';
import { keepalived } from '../failover/keepalived.ts';
import { lvsctl } from '../failover/lvsctl.ts';
import type { Peer, Testbed } from '../failover/peer.ts';
import type { Director } from '../failover/plan.ts';
import { startNamespaceRealservers } from '../failover/realservers.ts';
import { alignColumns } from '../failover/table.ts';
import { withFreshLab } from '../fresh-lab.ts';
import { formatGoal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber, median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';

const MAX_RATIO = 1.05;
/** The warm-up covers the kernel's rate estimate, from which lvs-agent chooses the size of its sync messages. */
const DEFAULTS = { rounds: 3, rate: 2_000, warmup: 22, seconds: 15 };
const USAGE = `npm run bench -- forwarding [--rounds N] [--rate N] [--warmup N] [--seconds N] [--release VERSION]
Compares the CPU time of a director per forwarded connection: lvs-agent, keepalived with sync, and bare IPVS.
  --rounds   rounds of the comparison (default ${DEFAULTS.rounds})
  --rate     new connections per second (default ${DEFAULTS.rate})
  --warmup   seconds of traffic before each measurement (default ${DEFAULTS.warmup})
  --seconds  duration of each measurement (default ${DEFAULTS.seconds})`;

/** Each function sets up the directors and returns the one with the VIP. */
const SETUPS = {
  'lvs-agent': (testbed: Testbed) => installPeer(testbed, lvsctl),
  keepalived: (testbed: Testbed) => installPeer(testbed, keepalived),
  'bare IPVS': ({ lab }: Testbed) => installBareIpvs(lab),
};
type Program = keyof typeof SETUPS;
const PROGRAMS = Object.keys(SETUPS) as Program[];

/** The times are in µs per answered connection. */
interface Round {
  readonly program: Program;
  readonly master: number;
  readonly backup: number;
  readonly failed: number;
}

async function installPeer(testbed: Testbed, peer: Peer): Promise<Director> {
  await peer.install(testbed);
  return waitForStableCluster(testbed, peer);
}

async function installBareIpvs(lab: Lab): Promise<Director> {
  const commands = [
    `ip address add ${VIP}/32 dev eth1`,
    `ipvsadm -A -t ${VIP}:80 -s rr`,
    ...REALSERVERS.map((name) => `ipvsadm -a -t ${VIP}:80 -r ${getAddress(name, 'front')} -g`),
  ];
  await runScript(lab, 'lb1', commands.join('\n'));
  return 'lb1';
}

/** Returns the CPU time of a machine's kernel and programs, also of those that have ended, as this host has counted it. */
async function readCpuMicroseconds({ namespace }: Lab, director: Director): Promise<number> {
  const processes = await findMachineProcesses(namespace, director);
  return processes.reduce((sum, { pid }) => sum + readCpuMsWithChildren(pid), 0) * 1000;
}

async function measure(lab: Lab, program: Program, { rate, warmup, seconds }: typeof DEFAULTS): Promise<Round> {
  const setting = { mode: 'dr', advertMs: 1000, hasDefaultSync: true } as const;
  const testbed = { lab, setting, topology: join(lab.paths.folder, 'topology.yaml') };
  await writeFile(testbed.topology, renderTopology(setting));
  await startNamespaceRealservers(lab, setting.mode);
  const master = await SETUPS[program](testbed);
  const requests = startRequests(lab, SERVICE_URL, { freshSource: true, timeoutMs: 900, intervalMs: 1000 / rate });
  const readCounters = async () => {
    const seen = requests.latest();
    const { succeeded, failed } = await requests.until((report) => report !== seen, 5_000);
    const cpu = await Promise.all([master, getOtherDirector(master)].map((name) => readCpuMicroseconds(lab, name)));
    return { succeeded, failed, master: cpu[0] ?? 0, backup: cpu[1] ?? 0 };
  };
  try {
    await sleep(warmup * 1000);
    const before = await readCounters();
    await sleep(seconds * 1000);
    const after = await readCounters();
    const perConnection = (role: 'master' | 'backup') =>
      (after[role] - before[role]) / (after.succeeded - before.succeeded);
    return {
      program,
      master: perConnection('master'),
      backup: perConnection('backup'),
      failed: after.failed - before.failed,
    };
  } finally {
    await requests.stop();
  }
}

function print(rounds: readonly Round[]): void {
  const list = (program: Program, key: 'master' | 'backup' | 'failed') =>
    rounds.filter((round) => round.program === program).map((round) => round[key]);
  const rows = PROGRAMS.map((program) => [
    program,
    `${formatNumber(median(list(program, 'master')))} µs`,
    `${formatNumber(median(list(program, 'backup')))} µs`,
    list(program, 'failed').join(', '),
  ]);
  console.log(alignColumns([['program', 'MASTER, per connection', 'BACKUP', 'failed requests'], ...rows]));
  const ratio = median(list('lvs-agent', 'master')) / median(list('keepalived', 'master'));
  const text = `the MASTER uses ${ratio.toFixed(2)} × the CPU time of keepalived's (goal ≤ ${MAX_RATIO})`;
  console.log(formatGoal({ text, met: ratio <= MAX_RATIO }));
}

export async function benchForwarding(args: readonly string[]): Promise<void> {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const rounds: Round[] = [];
  for (let count = 0; count < numbers.rounds; count++)
    for (const program of PROGRAMS) {
      rounds.push(await withFreshLab(['lb1', 'lb2'], (lab) => measure(lab, program, numbers)));
      console.error(JSON.stringify(rounds.at(-1)));
    }
  print(rounds);
}
