/** Measures one program on two directors: idle CPU and memory in each role, and a takeover after a crash. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Host, LargePair, VIP } from '../../netns/vrrp/large-pair.ts';
import { waitUntil } from '../../wait.ts';
import { readTreeUsage } from '../director/processes.ts';

/** Covers the start of the BACKUP and the repeated announcements of the MASTER. */
const SETTLE_MS = 12_000;
const TIMEOUT_MS = 30_000;

export async function measurePair(pair: LargePair, program: 'lvsctl' | 'keepalived', count: number, seconds: number) {
  const start = (host: Host) => (program === 'lvsctl' ? pair.startOurs(host) : pair.startKeepalived(host));
  start('a');
  await waitUntil(`${program} holds ${count} VIPs`, () => pair.countVips('a') === count, TIMEOUT_MS, 50);
  start('b');
  await sleep(SETTLE_MS);
  const [a, b] = [pair.listProcessIds('a'), pair.listProcessIds('b')];
  const [readMaster, readBackup] = [startMeter(a), startMeter(b)];
  await sleep(seconds * 1000);
  const [master, backup] = [readMaster(), readBackup()];
  // At the start, each instance has become BACKUP on both directors and MASTER on one.
  const moves = pair.countTransitions() - 3 * count;
  const misplacedVips = count - pair.countVips('a') + pair.countVips('b');
  const takeoverMs = await measureTakeover(pair, a, count);
  return { program, instances: count, master, backup, moves, misplacedVips, takeoverMs };
}

export type PairResult = Awaited<ReturnType<typeof measurePair>>;

/** @param pids - the first process is the parent of the others */
function startMeter([pid = 0]: readonly number[]) {
  const [before, startMs] = [readTreeUsage(pid), performance.now()];
  return () => {
    const { cpuMs, memoryMb } = readTreeUsage(pid);
    return { cpuPercent: (100 * (cpuMs - before.cpuMs)) / (performance.now() - startMs), memoryMb };
  };
}

/** Returns the time from the crash of the MASTER until the BACKUP has the last VIP. */
async function measureTakeover(pair: LargePair, masterPids: readonly number[], count: number): Promise<number> {
  const monitor = pair.spawn('b', ['ip', '-rcvbuf', '8000000', '-o', 'monitor', 'address']);
  const held = new Set<string>();
  let lastMs = 0;
  createInterface({ input: monitor.stdout! }).on('line', (line) => {
    const [, vip] = VIP.exec(line) ?? [];
    if (vip === undefined || held.has(vip)) return;
    held.add(vip);
    lastMs = performance.now();
  });
  await waitForAdvertisements(pair.listProcessIds('b')[0] ?? 0, count);
  const crashMs = performance.now();
  LargePair.crash(masterPids);
  await waitUntil('the BACKUP has all VIPs', () => held.size === count, TIMEOUT_MS);
  return lastMs - crashMs;
}

/** A crash right after a burst of advertisements is the worst case, and makes the runs comparable. */
async function waitForAdvertisements(pid: number, count: number): Promise<void> {
  const endMs = performance.now() + 3_000;
  const first = LargePair.countReceived(pid);
  for (let last = first; performance.now() < endMs;) {
    await sleep(10);
    const now = LargePair.countReceived(pid);
    if (now >= first + count && now === last) return;
    last = now;
  }
}
