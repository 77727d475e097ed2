/**
 * Tracks which director holds the VIP by running `ip monitor` on both. Changes are timestamped with the local clock.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildHostCommand } from '../../../vm-lab/exec.ts';
import { nowMs } from '../../../vm-lab/load/clock.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { parseAddressChange } from './address-change.ts';
import type { Director } from './plan.ts';

export interface VipChange {
  readonly director: Director;
  readonly holds: boolean;
  readonly atMs: number;
}

export interface VipMonitor {
  readonly changes: readonly VipChange[];
  /**
   * Waits until the director has the VIP.
   * @throws Error on timeout
   */
  waitForTakeover(director: Director, timeoutMs: number): Promise<VipChange>;
  stop(): void;
}

/** @param master - the director that currently holds the VIP */
export async function startVipMonitor(lab: Lab, vip: string, master: Director): Promise<VipMonitor> {
  const changes: VipChange[] = [];
  const monitors = await Promise.all(
    (['lb1', 'lb2'] as const).map((director) =>
      monitorDirector(lab, director, vip, director === master, (holds) =>
        changes.push({ director, holds, atMs: nowMs() }),
      ),
    ),
  );
  return {
    changes,
    async waitForTakeover(director, timeoutMs) {
      for (const deadline = nowMs() + timeoutMs; ; await sleep(5)) {
        const change = changes.find((candidate) => candidate.director === director && candidate.holds);
        if (change !== undefined) return change;
        if (nowMs() > deadline) throw new Error(`${director} did not take the VIP within ${timeoutMs} ms`);
      }
    },
    stop: () => {
      for (const child of monitors) child.kill('SIGKILL');
    },
  };
}

/** Resolves when the monitor is running. If the machine is powered off later, the monitor ends without an error. */
function monitorDirector(
  lab: Lab,
  director: Director,
  vip: string,
  holdsNow: boolean,
  onChange: (holds: boolean) => void,
): Promise<ChildProcess> {
  const command = ['sh', '-c', 'echo listening; exec ip -o -4 monitor address'];
  const [file = '', ...args] = buildHostCommand(lab, director, command);
  const child = spawn(file, args, { stdio: ['ignore', 'pipe', 'ignore'] });
  let holds = holdsNow;
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', () => reject(new Error(`cannot run ip monitor on ${director}`)));
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (line === 'listening') return resolve(child);
      const now = parseAddressChange(line, vip);
      if (now === undefined || now === holds) return;
      holds = now;
      onChange(now);
    });
  });
}
