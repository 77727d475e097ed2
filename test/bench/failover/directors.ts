/**
 * Director operations that are the same for lvsctl and keepalived: finding the VIP holder, and checking and clearing
 * the IPVS table.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { runScript, tryRun } from '../../../vm-lab/exec.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { REALSERVERS, VIP } from './cluster.ts';
import type { Peer, Testbed } from './peer.ts';
import type { Director } from './plan.ts';

const DIRECTORS: readonly Director[] = ['lb1', 'lb2'];

export function getOtherDirector(director: Director): Director {
  return director === 'lb1' ? 'lb2' : 'lb1';
}

/** Counts the interfaces that have the VIP and answer ARP for it. */
const COUNT_VIP_SCRIPT = `ip -o -4 address show to ${VIP} | grep -v -c -e ' lo ' -e ' tunl0 ' || :`;
/** Counts the realservers with a non-zero weight. */
const COUNT_LIVE_REALSERVERS_SCRIPT = `ipvsadm -Ln | awk '$1 == "->" && $4 ~ /^[1-9]/' | wc -l`;

export async function findVipHolders(lab: Lab): Promise<Director[]> {
  const held = await Promise.all(DIRECTORS.map((director) => tryRun(lab, director, ['sh', '-c', COUNT_VIP_SCRIPT])));
  return DIRECTORS.filter((_, index) => held[index]?.stdout.trim() === '1');
}

export async function waitForVipOn(lab: Lab, ...candidates: readonly Director[]): Promise<void> {
  await pollUntil(
    () => findVipHolders(lab),
    ([holder, ...more]) => holder !== undefined && more.length === 0 && candidates.includes(holder),
  );
}

export async function waitForVipRelease(lab: Lab): Promise<void> {
  await pollUntil(
    () => findVipHolders(lab),
    (all) => all.length === 0,
  );
}

/** Removes all services and stops the sync daemons, so that the next program starts with a clean IPVS state. */
export async function clearIpvs(lab: Lab, director: Director): Promise<void> {
  await runScript(
    lab,
    director,
    'ipvsadm -C; for r in master backup; do ipvsadm --stop-daemon $r 2>/dev/null || :; done',
  );
}

/**
 * Waits until one director is MASTER, the other can take over, and both have all realservers in their tables.
 * @returns the MASTER
 * @throws Error with the last observed state on timeout
 */
export async function waitForStableCluster({ lab }: Testbed, peer: Peer): Promise<Director> {
  const snapshot = await pollUntil(
    async () => ({
      held: await findVipHolders(lab),
      ready: await Promise.all(DIRECTORS.map((director) => isReady(lab, director, peer))),
    }),
    ({ held, ready }) => held.length === 1 && ready.every((item) => item),
    90_000,
  );
  return snapshot.held[0] ?? 'lb1';
}

async function isReady(lab: Lab, director: Director, peer: Peer): Promise<boolean> {
  const { stdout } = await tryRun(lab, director, ['sh', '-c', `${COUNT_LIVE_REALSERVERS_SCRIPT}; ${peer.stateScript}`]);
  const [live = '', ...state] = stdout.split('\n');
  return Number(live) === REALSERVERS.length && peer.isReady(state.join('\n'));
}

async function pollUntil<Value>(
  read: () => Promise<Value>,
  isExpected: (value: Value) => boolean,
  timeoutMs = 30_000,
): Promise<Value> {
  for (const deadline = performance.now() + timeoutMs; ; await sleep(200)) {
    const value = await read();
    if (isExpected(value)) return value;
    if (performance.now() > deadline)
      throw new Error(
        `the directors did not reach the expected state within ${timeoutMs} ms; last state: ${JSON.stringify(value)}`,
      );
  }
}
