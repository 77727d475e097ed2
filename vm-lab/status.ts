/** Queries the current state of a lab for `lvsctl lab status`. */
import { execa } from 'execa';
import { listLinkFaults } from './faults.ts';
import {
  getAddress,
  type Host,
  isMachine,
  listHosts,
  type Machine,
  type Network,
  type Profile,
} from './hosts-and-addresses.ts';
import type { Backend } from './lab-settings.ts';
import type { Lab } from './open-running-lab.ts';
import { type Impairment, readImpairments } from './packet-delay-and-loss.ts';
import { getPowerState } from './virtual-machine.ts';

export interface HostStatus {
  readonly host: Host;
  readonly power: 'on' | 'off' | 'stalled';
  /**
   * Whether the host's SSH server responds on the management network. Always true for the lab's client, which is
   * reached without SSH.
   */
  readonly answers: boolean;
  readonly addresses: Readonly<Record<Network, string>>;
  readonly cut: readonly Network[];
  readonly reflecting: readonly Network[];
  readonly impaired: readonly Omit<Impairment, 'machine'>[];
}

export interface LabStatus {
  readonly name: string;
  readonly profile: Profile;
  readonly backend: Backend;
  readonly folder: string;
  readonly hosts: readonly HostStatus[];
}

export async function readLabStatus(lab: Lab): Promise<LabStatus> {
  const [links, impaired] = await Promise.all([listLinkFaults(lab), readImpairments(lab.paths)]);
  const hosts = await Promise.all(
    listHosts(lab).map(async (host): Promise<HostStatus> => {
      const power = isMachine(host) ? await getPowerState(lab.namespace, host) : 'on';
      return {
        host,
        power,
        answers: isMachine(host) ? power === 'on' && (await hasSshBanner(lab, host)) : true,
        addresses: { mgmt: getAddress(host, 'mgmt'), front: getAddress(host, 'front'), back: getAddress(host, 'back') },
        cut: links.filter((link) => link.host === host && link.isCut).map(({ network }) => network),
        reflecting: links.filter((link) => link.host === host && link.isReflecting).map(({ network }) => network),
        impaired: impaired.filter((impairment) => impairment.machine === host).map(({ machine: _, ...rest }) => rest),
      };
    }),
  );
  return { name: lab.paths.name, profile: lab.profile, backend: lab.backend, folder: lab.paths.folder, hosts };
}

/** Returns whether the machine sends an SSH banner within 3 s. */
async function hasSshBanner(lab: Lab, machine: Machine): Promise<boolean> {
  const connection = execa(lab.paths.proxy, [getAddress(machine, 'mgmt'), '22'], {
    reject: false,
    timeout: 3000,
    stdin: 'pipe',
    buffer: false,
  });
  for await (const line of connection) {
    connection.kill();
    if (String(line).startsWith('SSH-')) return true;
  }
  return false;
}
