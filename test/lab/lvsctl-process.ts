/** Runs lvsctl in the background against the lab, so that a test can kill it or cut its SSH connections. */
import { readdir, readFile } from 'node:fs/promises';
import { getAddress, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { type LvsctlProcess, startBuiltLvsctl } from '../scenarios/lvsctl-process.ts';
import { signalProcess } from '../signal-process.ts';
import { withAllowRemovals } from './cluster-commands.ts';

interface LabLvsctlProcess extends LvsctlProcess {
  /** Kills the proxy process that carries the SSH connection to a machine, like a router that drops the connection. */
  cut(machine: Machine): Promise<void>;
}

/** @param inventory - the inventory file; the default is the lab's own */
export function startLvsctl(
  lab: Lab,
  args: readonly string[],
  inventory = lab.paths.inventory,
  env: Record<string, string> = {},
): LabLvsctlProcess {
  const running = startBuiltLvsctl([...withAllowRemovals(args), '-i', inventory], env);
  return {
    ...running,
    async cut(machine) {
      const pids = await findProxyPids(running.pid, getAddress(machine, 'mgmt'));
      if (pids.length === 0) throw new Error(`no connection to ${machine}`);
      for (const pid of pids) signalProcess(pid, 'SIGKILL');
    },
  };
}

/** Returns the descendants of a process whose command line contains the address. */
async function findProxyPids(ancestor: number, address: string): Promise<number[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const parents = new Map(await Promise.all(pids.map(async (pid) => [pid, await readParentPid(pid)] as const)));
  const descends = (pid: number): boolean => {
    const parent = parents.get(pid) ?? 0;
    return parent === ancestor || (parent > 1 && descends(parent));
  };
  const descendants = pids.filter(descends);
  const lines = await Promise.all(descendants.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')));
  return descendants.filter((_pid, index) => lines[index]?.includes(address));
}

async function readParentPid(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
  return Number(/^PPid:\s+(\d+)/m.exec(status)?.[1] ?? 0);
}
