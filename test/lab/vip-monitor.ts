/**
 * Watches which hosts have a VIP: through address events on the directors, and through ARP requests from the client.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { buildHostCommand } from '../../vm-lab/exec.ts';
import type { Host, Machine } from '../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { eventually } from '../wait.ts';

/** Longer than any test. The monitoring commands exit after this time even if the test does not stop them. */
const MAX_DURATION_SECONDS = '600';

export interface VipMonitor {
  /** Counts how often the VIP was added or renewed on the director (`given`), and how often it was removed (`lost`). */
  countChanges(director: Machine): { readonly given: number; readonly lost: number };
  /** Every MAC address that has answered ARP for the VIP. */
  readonly arpResponders: readonly string[];
  stop(): void;
}

/** Resolves when monitoring works: the director that has the VIP has renewed it, and an ARP request was answered. */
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
