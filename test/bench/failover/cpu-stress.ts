/** Runs three busy loops on the MASTER to check that CPU load does not cause a failover. */
import { setTimeout as sleep } from 'node:timers/promises';
import { runScript } from '../../../vm-lab/exec.ts';
import { startRequests } from '../../../vm-lab/traffic.ts';
import { SERVICE_URL, VIP } from './cluster.ts';
import { waitForStableCluster } from './directors.ts';
import type { Peer, Testbed } from './peer.ts';
import type { PeerName } from './plan.ts';
import { startVipMonitor } from './vip-monitor.ts';

const LOOPS = ['bench-busy-1', 'bench-busy-2', 'bench-busy-3'];
/** An interval of 1 s would be too long for CPU load to have any effect. */
export const BUSY_ADVERT_MS = 100;
const REQUESTS_PER_SECOND = 20;

export interface CpuStressResult {
  readonly peer: PeerName;
  readonly advertMs: number;
  readonly seconds: number;
  /** How many times a director acquired the VIP. Should be 0. */
  readonly transitions: number;
  readonly failed: number;
  readonly sent: number;
}

/** @param onStart - called when the loops on the MASTER run */
export async function runCpuStress(
  testbed: Testbed,
  peer: Peer,
  seconds: number,
  onStart = () => {},
): Promise<CpuStressResult> {
  const { lab, setting } = testbed;
  const master = await waitForStableCluster(testbed, peer);
  const watch = await startVipMonitor(lab, VIP, master);
  const requests = startRequests(lab, SERVICE_URL, {
    freshSource: true,
    timeoutMs: 900,
    intervalMs: 1000 / REQUESTS_PER_SECOND,
  });
  try {
    const loop = (name: string) => `systemd-run --quiet --collect --unit=${name} sh -c 'while :; do :; done'`;
    await runScript(lab, master, LOOPS.map(loop).join('\n'));
    onStart();
    await sleep(seconds * 1000);
    await runScript(lab, master, `systemctl stop ${LOOPS.join(' ')}`);
  } finally {
    watch.stop();
  }
  const { failed, sent } = await requests.stop();
  const transitions = watch.changes.filter(({ holds }) => holds).length;
  return { peer: peer.name, advertMs: setting.advertMs, seconds, transitions, failed, sent };
}
