/** Compares the memory of all processes of the agent with that of all processes of keepalived, as systemd runs them. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runScript } from '../../../vm-lab/exec.ts';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { openLab } from '../../../vm-lab/open-running-lab.ts';
import { renderTopology } from '../failover/cluster.ts';
import { waitForStableCluster } from '../failover/directors.ts';
import { keepalived } from '../failover/keepalived.ts';
import { lvsctl } from '../failover/lvsctl.ts';
import type { Peer, Testbed } from '../failover/peer.ts';
import { startNamespaceRealservers } from '../failover/realservers.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';

const UNITS = { lvsctl: ['lvs-agent', 'lvs-vrrp'], keepalived: ['keepalived'] };
const DEFAULTS = { seconds: 60 };
const USAGE = `npm run bench -- memory [--seconds N] [--release VERSION] [--json]
Compares the memory of all processes of lvs-agent and of keepalived on the MASTER of a small cluster.
  --seconds  how long each program runs before it is measured (default ${DEFAULTS.seconds})`;

/** PSS divides each shared page among its users, so the sum counts the Node.js binary once. */
async function readProcesses({ lab }: Testbed, director: 'lb1' | 'lb2', unit: string) {
  const script = `for pid in $(cat /sys/fs/cgroup/system.slice/${unit}.service/cgroup.procs); do
  echo "$(cat /proc/$pid/comm) $(awk '/^Pss:/ { print $2 }' /proc/$pid/smaps_rollup)"
done`;
  const found = [...(await runScript(lab, director, script)).matchAll(/^(.+) (\d+)$/gm)];
  if (found.length === 0) throw new Error(`${unit} has no process on ${director}`);
  return found.map(([, program, kib]) => ({ unit, program, mib: Number(kib) / 1024 }));
}

async function measure(testbed: Testbed, peer: Peer, seconds: number) {
  await peer.install(testbed);
  const master = await waitForStableCluster(testbed, peer);
  await sleep(seconds * 1000);
  const processes = (await Promise.all(UNITS[peer.name].map((unit) => readProcesses(testbed, master, unit)))).flat();
  await peer.remove(testbed);
  return { peer: peer.name, processes, mib: processes.reduce((sum, { mib }) => sum + mib, 0) };
}

export async function benchMemory(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const paths = getLabPaths('bench');
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-bench-'));
  try {
    await stopLab(paths);
    await startLab(paths, { profile: 'default', machines: ['lb1', 'lb2'] });
    const setting = { mode: 'dr', advertMs: 1000 } as const;
    const testbed = { lab: await openLab(paths.name), setting, topology: join(folder, 'topology.yaml') };
    await startNamespaceRealservers(testbed.lab, setting.mode);
    await writeFile(testbed.topology, renderTopology(setting));
    const ours = await measure(testbed, lvsctl, numbers.seconds);
    const theirs = await measure(testbed, keepalived, numbers.seconds);
    if (json) return console.log(JSON.stringify({ results: [ours, theirs] }));
    for (const { peer, processes, mib } of [ours, theirs]) {
      console.log(`${peer}: ${mib.toFixed(1)} MiB`);
      for (const item of processes) console.log(`  ${item.unit}: ${item.program}, ${formatNumber(item.mib)} MiB`);
    }
    console.log(`lvs-agent uses ${formatNumber(ours.mib / theirs.mib)} × the memory of keepalived`);
  } finally {
    await stopLab(paths);
    await rm(folder, { recursive: true, force: true });
  }
}
