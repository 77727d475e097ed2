/** Support for tests of whole clusters: runs lvsctl as a user would, and queries the lab's machines. */

import { resolve } from 'node:path';
import { execa } from 'execa';
import { expect } from 'vitest';
import { run, tryRun } from '../../vm-lab/exec.ts';
import { reboot } from '../../vm-lab/faults.ts';
import { type Host, MACHINES, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { buildClientPrefix } from '../../vm-lab/namespace.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';

const ROOT = resolve(import.meta.dirname, '../..');

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Generous, because the first apply uploads the agent to two virtual machines that share this machine's CPU. */
const RUN_TIMEOUT_MS = 900_000;

/** Returns the path of an example topology in inventory/topologies. */
export function topologyPath(name: string): string {
  return resolve(ROOT, 'inventory/topologies', `${name}.yaml`);
}

/** Adds `--allow-removals` to an apply, because tests switch between topologies that have different services. */
export function withAllowRemovals(args: readonly string[]): readonly string[] {
  return args[0] === 'apply' && !args.includes('--allow-removals') ? [...args, '--allow-removals', '99'] : args;
}

/** Runs the built lvsctl against the lab, from a directory outside the project. */
export async function lvsctl(
  lab: Lab,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<CommandResult> {
  // doctor connects to the VIPs only from inside the lab.
  const prefix = args[0] === 'doctor' ? buildClientPrefix(lab.namespace) : [];
  const [program, ...fullArgs] = [...prefix, LVSCTL, ...withAllowRemovals(args), '-i', lab.paths.inventory];
  const { exitCode, stdout, stderr } = await execa(program, fullArgs, {
    cwd: '/',
    reject: false,
    stdin: 'ignore',
    env,
    timeout: RUN_TIMEOUT_MS,
  });
  return { exitCode: exitCode ?? -1, stdout, stderr };
}

/**
 * Returns the flags that make `apply` keep a bad change. Release 0.1.0, which LVSCTL_TEST_PROGRAM can select, keeps
 * every change and has no `--force`.
 */
export async function findForceFlags(): Promise<string[]> {
  const { stdout } = await execa(LVSCTL, ['apply', '--help']);
  return stdout.includes('--force') ? ['--force'] : [];
}

/** Applies an example topology. Throws with the output of lvsctl if it fails. */
export async function apply(lab: Lab, name: string): Promise<CommandResult> {
  const result = await lvsctl(lab, ['apply', topologyPath(name), '--yes']);
  if (result.exitCode !== 0)
    throw new Error(`apply ${name} exited with code ${result.exitCode}\n${result.stdout}\n${result.stderr}`);
  return result;
}

/**
 * Sends `count` requests to `url`. Returns the number of responses per realserver and the number of failures per cause.
 */
export async function sendRequests(
  lab: Lab,
  url: string,
  count: number,
  timeoutMs = 2000,
): Promise<Record<string, number>> {
  const { servers, causes } = await startRequests(lab, url, { count, timeoutMs, intervalMs: 20 }).report;
  const answered = Object.entries(servers).map(([server, tally]) => [server, tally.count] as const);
  return { ...Object.fromEntries(answered), ...causes };
}

/** Returns the machines that have the address on any interface other than lo and the tunnel interfaces. */
export async function findVipOwners(
  lab: Lab,
  vip: string,
  among: readonly Machine[] = ['lb1', 'lb2'],
): Promise<Machine[]> {
  const found = await Promise.all(
    among.map(async (machine) => {
      const { stdout } = await tryRun(lab, machine, ['ip', '-o', 'address', 'show', 'to', vip]);
      return String(stdout)
        .split('\n')
        .some((line) => line !== '' && !/ (lo|tunl0|lvs-gre) /.test(line))
        ? [machine]
        : [];
    }),
  );
  return found.flat();
}

/** Returns the MAC addresses that answer the client's ARP requests for an address on the front network. */
export async function findArpResponders(lab: Lab, vip: string): Promise<string[]> {
  const { stdout } = await tryRun(lab, 'client', ['arping', '-c', '3', '-w', '3', '-I', 'eth1', vip]);
  return [
    ...new Set([...String(stdout).matchAll(/((?:[0-9a-f]{2}:){5}[0-9a-f]{2})/gi)].map(([mac]) => mac.toLowerCase())),
  ];
}

/** Reboots all machines at the same time. */
export async function rebootAll(lab: Lab): Promise<void> {
  await Promise.all(MACHINES.map((machine) => reboot(lab, machine)));
}

export async function sh(lab: Lab, host: Host, text: string): Promise<string> {
  return run(lab, host, ['sh', '-c', text]);
}

export function installFile(lab: Lab, host: Host, path: string, text: string): Promise<string> {
  return run(lab, host, ['sh', '-c', `cat >${path} && chmod 755 ${path}`], text);
}

/**
 * Returns the PID of the active VRRP process, or '' if there is none. The unit runs two processes; the active one
 * listens on the link socket.
 */
export async function findVrrpPid(lab: Lab, machine: Machine): Promise<string> {
  const listening = await sh(lab, machine, "ss -xlpH | grep '/run/lvs-agent/vrrp.sock' || :");
  return /pid=(\d+)/.exec(listening)?.[1] ?? '';
}

/**
 * Runs `work` and requires that systemd neither stops nor restarts lvs-vrrp. The unit loses its real-time priority
 * first: with one processor, systemd otherwise never sees the last message of a process, as it does with several.
 */
export async function withoutVrrpRestart<Result>(lab: Lab, machine: Machine, work: () => Promise<Result>) {
  const readUnit = () => sh(lab, machine, 'systemctl show -p InvocationID,SubState,DropInPaths lvs-vrrp');
  const before = await readUnit();
  await sh(lab, machine, `chrt -a -o -p 0 ${await findVrrpPid(lab, machine)}`);
  const result = await work();
  expect(await readUnit()).toBe(before);
  return result;
}

/** Returns the path of a topology in test/lab/situations, such as `cluster/base`. */
export function situationPath(name: string): string {
  return resolve(ROOT, 'test/lab/situations', `${name}.yaml`);
}
