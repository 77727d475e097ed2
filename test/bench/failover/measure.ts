/**
 * Runs all rounds for one forwarding mode in a dedicated lab. For each advertisement interval, measures lvsctl and then
 * keepalived.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runScript } from '../../../vm-lab/exec.ts';
import { MACHINES } from '../../../vm-lab/hosts-and-addresses.ts';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../../../vm-lab/open-running-lab.ts';
import { REALSERVERS, renderTopology } from './cluster.ts';
import { BUSY_ADVERT_MS, type CpuStressResult, runCpuStress } from './cpu-stress.ts';
import { keepalived } from './keepalived.ts';
import { lvsctl } from './lvsctl.ts';
import type { Peer, Testbed } from './peer.ts';
import type { BenchPlan, Mode } from './plan.ts';
import { startNamespaceRealservers, usesNamespaceRealservers } from './realservers.ts';
import { type Round, runRound } from './round.ts';
import { formatRound } from './table.ts';

export interface FailoverResults {
  readonly rounds: Round[];
  readonly busy: CpuStressResult[];
  /** True after the time limit or an interrupt. No further round starts then. */
  readonly isOver: () => boolean;
  readonly note: (text: string) => void;
}

/** lvsctl must be first: its apply configures the realservers and sysctls for both programs. */
const PEERS: readonly Peer[] = [lvsctl, keepalived];

/** Starts a new lab for each mode. The advertisement interval is changed with an apply. */
export async function measureMode(
  plan: BenchPlan,
  mode: Mode,
  folder: string,
  results: FailoverResults,
): Promise<void> {
  const paths = getLabPaths('bench-failover');
  await stopLab(paths);
  await startLab(paths, { profile: 'default', machines: usesNamespaceRealservers(mode) ? ['lb1', 'lb2'] : MACHINES });
  try {
    const lab = await openLab(paths.name);
    if (usesNamespaceRealservers(mode)) await startNamespaceRealservers(lab, mode);
    else await throttleDownloads(lab);
    for (const advertMs of plan.advertsMs) {
      const setting = { mode, advertMs };
      const topology = join(folder, `${mode}-${advertMs}.yaml`);
      await writeFile(topology, renderTopology(setting));
      await measureSetting(plan, { lab, setting, topology }, results);
    }
  } finally {
    await stopLab(paths);
  }
}

/** Slows the downloads so that they last longer and do not saturate the local CPUs. */
async function throttleDownloads(lab: Lab): Promise<void> {
  const slower = "sed -i 's/limit_rate 2m/limit_rate 256k/' /etc/nginx/conf.d/lab.conf; systemctl reload nginx";
  for (const realserver of REALSERVERS) await runScript(lab, realserver, slower);
}

async function measureSetting(plan: BenchPlan, testbed: Testbed, results: FailoverResults): Promise<void> {
  for (const peer of PEERS) {
    if (results.isOver()) return;
    const isWanted = plan.peers.includes(peer.name);
    if (!isWanted && peer !== lvsctl) continue;
    results.note(`${testbed.setting.mode}, ${testbed.setting.advertMs} ms: ${peer.name}`);
    await peer.install(testbed);
    if (isWanted) await measurePeer(plan, testbed, peer, results);
    await peer.remove(testbed);
  }
}

async function measurePeer(
  plan: BenchPlan,
  testbed: Testbed,
  peer: Peer,
  { rounds, busy: busyRuns, isOver, note }: FailoverResults,
): Promise<void> {
  for (const rate of plan.rates) {
    for (const fault of plan.faults) {
      for (let run = 0; run < plan.runs && !isOver(); run += 1) {
        const result = await runRound({ testbed, peer, rate, fault });
        note(`  ${formatRound(result)}`);
        rounds.push(result);
      }
    }
  }
  const { mode, advertMs } = testbed.setting;
  if (plan.busySeconds === 0 || mode !== 'dr' || advertMs !== BUSY_ADVERT_MS || isOver()) return;
  note(`  CPU stress (three busy loops) for ${plan.busySeconds} s`);
  busyRuns.push(await runCpuStress(testbed, peer, plan.busySeconds));
}
