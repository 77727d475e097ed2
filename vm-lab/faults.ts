/**
 * Injects faults into the test lab: power failure, reboot, disconnected link, reflected multicast, packet delay and
 * loss, and a frozen VM.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { dropConnection, tryRun } from './exec.ts';
import { type Host, isMachine, listHosts, type Machine, NETWORKS, type Network } from './hosts-and-addresses.ts';
import { LabError } from './lab-error.ts';
import { runInLab } from './namespace.ts';
import { getBridgePort } from './network.ts';
import type { Lab } from './open-running-lab.ts';
import { applyImpairment, forgetImpairments, removeImpairments } from './packet-delay-and-loss.ts';
import * as machines from './virtual-machine.ts';

/**
 * Simulates a power failure. The machine stops immediately, without writing cached data to disk or notifying its peers.
 * The machine's disk is preserved.
 */
export async function powerOff(lab: Lab, machine: Machine): Promise<void> {
  await machines.powerOff(lab.namespace, machine);
  await dropConnection(lab.paths, machine);
  await forgetImpairments(lab.paths, (impairment) => impairment.machine === machine);
}

/** Boots a machine from its own disk and waits until it is ready. Does nothing if the machine is already on. */
export async function powerOn(lab: Lab, machine: Machine): Promise<void> {
  if (await machines.isPoweredOn(lab.namespace, machine)) return;
  await machines.powerOn(lab, machine);
  await machines.waitUntilBooted(lab, machine);
}

/** Reboots a machine cleanly through systemd and waits until it is ready again. */
export async function reboot(lab: Lab, machine: Machine): Promise<void> {
  const boots = await machines.countBoots(lab.paths, machine);
  await tryRun(lab, machine, ['systemctl', 'reboot']);
  await dropConnection(lab.paths, machine);
  await machines.waitUntilBooted(lab, machine, boots + 1);
  await forgetImpairments(lab.paths, (impairment) => impairment.machine === machine);
}

/** Disconnects a host from a network. */
export async function cutLink(lab: Lab, host: Host, network: Network): Promise<void> {
  await runFabricBatch(lab, [`link set ${getBridgePort(host, network)} nomaster`]);
}

/**
 * Returns a host's own multicast and broadcast frames to it, as VMware ESXi does with two uplinks in promiscuous mode.
 * @throws LabError if the link is disconnected
 */
export async function reflectMulticast(lab: Lab, host: Host, network: Network): Promise<void> {
  if ((await listLinkFaults(lab)).some((link) => link.host === host && link.network === network && link.isCut))
    throw new LabError(`${host} is disconnected from ${network}; heal that link first`, { code: 5 });
  await runFabricBatch(lab, [`link set ${getBridgePort(host, network)} type bridge_slave hairpin on`]);
}

/** Undoes the network faults and resumes frozen machines: on one link, on one host, or in the whole lab. */
export async function heal(lab: Lab, host?: Host, network?: Network): Promise<void> {
  const hosts = host === undefined ? listHosts(lab) : [host];
  const networks = network === undefined ? NETWORKS : [network];
  await runFabricBatch(
    lab,
    hosts.flatMap((item) =>
      networks.flatMap((net) => [
        `link set ${getBridgePort(item, net)} master ${net}`,
        `link set ${getBridgePort(item, net)} type bridge_slave hairpin off`,
      ]),
    ),
  );
  for (const item of hosts) if (isMachine(item)) await machines.signalMachine(lab.namespace, item, 'SIGCONT');
  await removeImpairments(
    lab,
    (impairment) => hosts.includes(impairment.machine) && networks.includes(impairment.network),
  );
}

interface LinkFaults {
  readonly host: Host;
  readonly network: Network;
  readonly isCut: boolean;
  readonly isReflecting: boolean;
}

/** One entry of `ip -details -json link`. */
interface BridgePort {
  readonly ifname: string;
  readonly master?: string;
  readonly linkinfo?: { readonly info_slave_data?: { readonly hairpin?: boolean } };
}

export async function listLinkFaults(lab: Lab): Promise<LinkFaults[]> {
  const ports: BridgePort[] = JSON.parse(await runInLab(lab.namespace, ['ip', '-n', 'fabric', '-d', '-j', 'link']));
  return listHosts(lab).flatMap((host) =>
    NETWORKS.flatMap((network) =>
      ports
        .filter(({ ifname }) => ifname === getBridgePort(host, network))
        .map(({ master, linkinfo }) => ({
          host,
          network,
          isCut: master === undefined,
          isReflecting: linkinfo?.info_slave_data?.hairpin === true,
        })),
    ),
  );
}

/** Delays every packet of a machine on a network, in both directions. */
export async function addDelay(lab: Lab, host: Host, network: Network, delayMs: number): Promise<void> {
  await applyImpairment(lab, requireMachine(host), network, { delayMs });
}

/** Drops a percentage of a machine's packets on a network, in both directions. */
export async function addPacketLoss(lab: Lab, host: Host, network: Network, lossPercent: number): Promise<void> {
  await applyImpairment(lab, requireMachine(host), network, { lossPercent });
}

/** Freezes a machine and then resumes it, as happens to a virtual machine on an overloaded hypervisor. */
export async function stall(lab: Lab, machine: Machine, durationMs: number, abort?: AbortSignal): Promise<void> {
  await machines.signalMachine(lab.namespace, machine, 'SIGSTOP');
  try {
    await sleep(durationMs, undefined, abort ? { signal: abort } : {}).catch(() => {});
  } finally {
    await machines.signalMachine(lab.namespace, machine, 'SIGCONT');
  }
}

function requireMachine(host: Host): Machine {
  if (!isMachine(host)) {
    throw new LabError('cannot add delay or loss to the client; choose a machine, such as lb1 or web1', { code: 5 });
  }
  return host;
}

async function runFabricBatch(lab: Lab, lines: readonly string[]): Promise<void> {
  await runInLab(lab.namespace, ['ip', '-n', 'fabric', '-batch', '-'], { input: `${lines.join('\n')}\n` });
}
