/** Who has a VIP, seen from where it counts: the kernels of both directors, and a client that asks by ARP. */
import { type ChildProcess, spawn } from 'node:child_process';
import { buildHostCommand } from '../../vm-lab/exec.ts';
import type { Lab } from '../../vm-lab/lab.ts';
import type { Host, Machine } from '../../vm-lab/layout.ts';
import { eventually } from './lab-for-tests.ts';

/** A run is shorter; what looks on ends by itself then, whatever becomes of the test. */
const MAX_DURATION_SECONDS = '600';

export interface VipMonitor {
  /** How often the director's kernel was given the VIP (anew, or for longer) and how often it lost it. */
  countChanges(director: Machine): { readonly given: number; readonly lost: number };
  /** Every hardware address that has answered ARP for it. */
  readonly arpResponders: readonly string[];
  stop(): void;
}

/** Resolves when all of them look on: the one of `directors` that has the VIP has renewed it, and ARP was answered. */
export async function startVipMonitor(
  lab: Lab,
  vip: string,
  directors: readonly Machine[] = ['lb1', 'lb2'],
): Promise<VipMonitor> {
  const running: ChildProcess[] = [];
  const captureLines = (host: Host, command: readonly string[]): (() => string[]) => {
    const [file = '', ...args] = buildHostCommand(lab, host, ['timeout', MAX_DURATION_SECONDS, ...command]);
    const child = spawn(file, args, { stdio: ['ignore', 'pipe', 'ignore'] });
    running.push(child);
    let text = '';
    child.stdout.setEncoding('utf8').on('data', (more: string) => {
      text += more;
    });
    return () => text.split('\n').slice(0, -1);
  };
  const kernels = new Map(
    directors.map((director) => [director, captureLines(director, ['ip', '-o', 'monitor', 'address', 'dev', 'eth1'])]),
  );
  const arpingLines = captureLines('client', ['stdbuf', '-oL', 'arping', '-W', '0.2', '-I', 'eth1', vip]);
  const countChanges = (director: Machine) => {
    const lines =
      kernels
        .get(director)?.()
        .filter((line) => line.includes(` ${vip}/`)) ?? [];
    const lost = lines.filter((line) => line.startsWith('Deleted')).length;
    return { given: lines.length - lost, lost };
  };
  const listArpResponders = () => [
    ...new Set(
      arpingLines().flatMap((line) => / from ((?:[0-9a-f]{2}:){5}[0-9a-f]{2}) /i.exec(line)?.[1]?.toLowerCase() ?? []),
    ),
  ];
  const stop = (): void => {
    for (const child of running) child.kill();
  };
  try {
    await eventually(
      async () => [directors.map(countChanges), listArpResponders()] as const,
      ([kernel, arp]) => kernel.some(({ given }) => given > 0) && arp.length > 0,
      20_000,
    );
  } catch (error) {
    stop();
    throw error;
  }
  return {
    countChanges,
    get arpResponders() {
      return listArpResponders();
    },
    stop,
  };
}
