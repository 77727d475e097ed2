/**
 * Runs one benchmark round: waits for a stable cluster, starts the load, injects the fault, measures, and restores the
 * cluster.
 */
import { heal, powerOn } from '../../../vm-lab/faults.ts';
import { runInLab } from '../../../vm-lab/namespace.ts';
import { VIP } from './cluster.ts';
import { getOtherDirector, waitForStableCluster } from './directors.ts';
import { FAULT_INJECTORS } from './faults.ts';
import { type LoadMeasurement, startLoad } from './load.ts';
import type { Peer, Testbed } from './peer.ts';
import type { FaultName, PeerName, Setting } from './plan.ts';
import { startVipMonitor } from './vip-monitor.ts';

export interface Round extends Setting {
  readonly peer: PeerName;
  readonly rate: number;
  readonly fault: FaultName;
  /** Absent if the round failed; see `error`. */
  readonly measured?: LoadMeasurement;
  /** How many times a director acquired the VIP. A clean failover has one move. */
  readonly moves: number;
  /** How many times the round was retried because the load generator stalled. */
  readonly repeated: number;
  readonly error?: string;
}

/** Results are unreliable if the load generator was delayed by more than this. */
const MAX_GENERATOR_LAG_MS = 200;
const MAX_RETRIES = 2;

export interface RoundOptions {
  readonly testbed: Testbed;
  readonly peer: Peer;
  readonly rate: number;
  readonly fault: FaultName;
}

/** Never throws: a failure is returned in `error`, and the cluster is restored as far as possible. */
export async function runRound(options: RoundOptions): Promise<Round> {
  for (let repeated = 0; ; repeated += 1) {
    const result = await runRoundOnce(options, repeated);
    const isTrusted = (result.measured?.ownLatenessMs ?? 0) <= MAX_GENERATOR_LAG_MS;
    if (isTrusted || repeated === MAX_RETRIES) return result;
  }
}

async function runRoundOnce({ testbed, peer, rate, fault }: RoundOptions, repeated: number): Promise<Round> {
  const parameters = { ...testbed.setting, peer: peer.name, rate, fault, repeated };
  try {
    const { measured, moves } = await measure({ testbed, peer, rate, fault });
    return { ...parameters, measured, moves };
  } catch (error) {
    return { ...parameters, moves: 0, error: error instanceof Error ? error.message : String(error) };
  } finally {
    await restoreCluster(testbed, peer).catch(() => {});
  }
}

async function measure({
  testbed,
  peer,
  rate,
  fault,
}: RoundOptions): Promise<{ measured: LoadMeasurement; moves: number }> {
  const master = await waitForStableCluster(testbed, peer);
  const watch = await startVipMonitor(testbed.lab, VIP, master);
  try {
    const load = await startLoad(testbed.lab, rate);
    let faultStartMs = Date.now();
    try {
      faultStartMs = await FAULT_INJECTORS[fault]({ testbed, peer, master, watch, load });
    } catch (error) {
      await load.end(faultStartMs);
      throw error;
    }
    const moves = watch.changes.filter(({ holds }) => holds).length;
    return { measured: await load.end(faultStartMs), moves };
  } finally {
    watch.stop();
  }
}

async function restoreCluster(testbed: Testbed, peer: Peer): Promise<void> {
  await heal(testbed.lab);
  for (const director of ['lb1', getOtherDirector('lb1')] as const) {
    await powerOn(testbed.lab, director);
    await peer.restore(testbed, director);
  }
  // After a split brain, neighbours may still cache the MAC address of the losing director. Flush it so that it does
  // not affect the next round.
  await runInLab(testbed.lab.namespace, [
    'sh',
    '-c',
    'ip neighbour flush all; ip -all netns exec ip neighbour flush all',
  ]);
}
