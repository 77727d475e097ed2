/** lvsctl while it works on the lab, and the processes that its SSH connections go through. */
import { readdir, readFile } from 'node:fs/promises';
import type { Lab } from '../../vm-lab/lab.ts';
import { addressOf, type Machine } from '../../vm-lab/layout.ts';
import { type Running, startBuilt } from '../scenarios/lvsctl-process.ts';
import { allowing } from './cluster-commands.ts';

interface LabRunning extends Running {
  /** Ends the program that carries the connection to a machine, as a router that forgets it would. */
  cut(machine: Machine): Promise<void>;
}

/** @param inventory instead of the lab's own. */
export function startLvsctl(
  lab: Lab,
  args: readonly string[],
  inventory = lab.place.inventory,
  env: Record<string, string> = {},
): LabRunning {
  const running = startBuilt([...allowing(args), '-i', inventory], env);
  return {
    ...running,
    async cut(machine) {
      const pids = await proxies(running.pid, addressOf(machine, 'mgmt'));
      if (pids.length === 0) throw new Error(`no connection to ${machine}`);
      for (const pid of pids) process.kill(pid, 'SIGKILL');
    },
  };
}

/** Descendants of a process whose command line has the address. */
async function proxies(ancestor: number, address: string): Promise<number[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const parents = new Map(await Promise.all(pids.map(async (pid) => [pid, await parentOf(pid)] as const)));
  const descends = (pid: number): boolean => {
    const parent = parents.get(pid) ?? 0;
    return parent === ancestor || (parent > 1 && descends(parent));
  };
  const mine = pids.filter(descends);
  const lines = await Promise.all(mine.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')));
  return mine.filter((_pid, index) => lines[index]?.includes(address));
}

async function parentOf(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
  return Number(/^PPid:\s+(\d+)/m.exec(status)?.[1] ?? 0);
}
