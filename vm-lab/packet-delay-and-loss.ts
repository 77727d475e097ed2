/**
 * Adds packet delay and loss with netem. netem runs inside the lab VM, because the host's kernel may lack it. netem
 * handles only outgoing packets, so incoming packets are first redirected through an `ifb` interface. The active
 * settings are saved in the lab directory, so that delay and loss can be combined and `lvsctl lab heal` can remove
 * them.
 */
import { randomUUID } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runScript } from './exec.ts';
import { getInterfaceName, type Machine, NETWORKS, type Network } from './hosts-and-addresses.ts';
import type { LabPaths } from './lab-paths.ts';
import type { Lab } from './open-running-lab.ts';

export interface Impairment {
  readonly machine: Machine;
  readonly network: Network;
  /** The delay in each direction. The round-trip time grows by twice this value. */
  readonly delayMs: number;
  /** The packet loss in each direction. */
  readonly lossPercent: number;
}

/** Changes the delay or the loss of one machine on one network. */
export async function applyImpairment(
  lab: Lab,
  machine: Machine,
  network: Network,
  change: Partial<Pick<Impairment, 'delayMs' | 'lossPercent'>>,
): Promise<void> {
  const all = await readImpairments(lab.paths);
  const before = all.find((impairment) => impairment.machine === machine && impairment.network === network);
  const after = { machine, network, delayMs: 0, lossPercent: 0, ...before, ...change };
  await runScript(lab, machine, buildNetemScript(after));
  await writeImpairments(lab.paths, [...all.filter((impairment) => impairment !== before), after]);
}

/** Removes packet delay and loss from the machines, for each saved setting for which `matches` returns true. */
export async function removeImpairments(lab: Lab, matches: (impairment: Impairment) => boolean): Promise<void> {
  for (const impairment of (await readImpairments(lab.paths)).filter(matches)) {
    const device = getInterfaceName(impairment.network);
    await runScript(
      lab,
      impairment.machine,
      `tc qdisc del dev ${device} root; tc qdisc del dev ${device} ingress; ip link del ${getIfbName(impairment)}`,
    );
    await forgetImpairments(
      lab.paths,
      (other) => other.machine === impairment.machine && other.network === impairment.network,
    );
  }
}

export async function readImpairments(paths: LabPaths): Promise<Impairment[]> {
  const text = await readFile(getImpairmentsPath(paths), 'utf8').catch(() => '[]');
  return JSON.parse(text);
}

/**
 * Deletes the saved packet delay and loss settings that `matches` selects, without running any command in a VM. Use
 * this after a VM was powered off or rebooted, which has already removed its netem configuration.
 */
export async function forgetImpairments(paths: LabPaths, matches: (impairment: Impairment) => boolean): Promise<void> {
  await writeImpairments(
    paths,
    (await readImpairments(paths)).filter((impairment) => !matches(impairment)),
  );
}

/**
 * Builds the script that configures netem. The queue limit must be large enough for the lab's fastest link. Otherwise a
 * delay would also drop packets.
 */
function buildNetemScript(impairment: Impairment): string {
  const device = getInterfaceName(impairment.network);
  const netem = `netem limit 200000 delay ${impairment.delayMs}ms loss ${impairment.lossPercent}%`;
  return `modprobe ifb numifbs=0
if ! ip link show ${getIfbName(impairment)} >/dev/null 2>&1; then
  ip link add ${getIfbName(impairment)} type ifb
  ip link set ${getIfbName(impairment)} up
  tc qdisc add dev ${device} ingress
  tc filter add dev ${device} parent ffff: matchall action mirred egress redirect dev ${getIfbName(impairment)}
fi
tc qdisc replace dev ${getIfbName(impairment)} root ${netem}
tc qdisc replace dev ${device} root ${netem}`;
}

function getIfbName({ network }: Impairment): string {
  return `ifb${NETWORKS.indexOf(network)}`;
}

function getImpairmentsPath(paths: LabPaths): string {
  return join(paths.folder, 'impairments.json');
}

async function writeImpairments(paths: LabPaths, all: readonly Impairment[]): Promise<void> {
  // Two machines can be powered off at once, and neither call may read a half-written file.
  const temporary = `${getImpairmentsPath(paths)}.${randomUUID()}`;
  await writeFile(temporary, JSON.stringify(all));
  await rename(temporary, getImpairmentsPath(paths));
}
