/**
 * The hosts and addresses of the test lab: five or six VMs on three networks, plus a client, which is a network namespace on
 * the host computer. All lab addresses are defined here; the files in inventory/topologies use the same values.
 */

import { LabError } from './lab-error.ts';

export const NETWORKS = ['mgmt', 'front', 'back'] as const;
export type Network = (typeof NETWORKS)[number];

export const MACHINES = ['lb1', 'lb2', 'web1', 'web2', 'web3'] as const;
/** The machines of a lab that was started with `--scale-out`. */
export const ALL_MACHINES = ['lb1', 'lb2', 'lb3', 'web1', 'web2', 'web3'] as const;
export type Machine = (typeof ALL_MACHINES)[number];

export function listMachines({ scaleOut }: { readonly scaleOut: boolean }): readonly Machine[] {
  return scaleOut ? ALL_MACHINES : MACHINES;
}

export function listHosts(lab: { readonly scaleOut: boolean }): readonly Host[] {
  return [...listMachines(lab), 'client'];
}

/**
 * A host in the lab: either a virtual machine or the client, which is a network namespace. Every host can run commands
 * and can be disconnected from a network.
 */
export type Host = Machine | 'client';
export const HOSTS: readonly Host[] = [...ALL_MACHINES, 'client'];

export const PROFILES = ['default', 'hostile', 'stock'] as const;
/**
 * The configuration profile of the machines. The `hostile` profile resembles production hosts: strict reverse path
 * filtering, a default-deny firewall, and interfaces managed by systemd-networkd. The `stock` profile runs firewalld
 * and NetworkManager with their defaults.
 */
export type Profile = (typeof PROFILES)[number];

const LAST_OCTET: Readonly<Record<Host, number>> = {
  lb1: 11,
  lb2: 12,
  lb3: 13,
  web1: 21,
  web2: 22,
  web3: 23,
  client: 254,
};

/** Returns the IPv4 address of a host on a network. All networks are /24. */
export function getAddress(host: Host, network: Network): string {
  return `10.77.${NETWORKS.indexOf(network)}.${LAST_OCTET[host]}`;
}

/**
 * Extra IPv4 addresses of the lab's client on the `front` network. Tests use them in turn as source addresses, so that
 * new connections cannot match IPVS connection entries left by an earlier test.
 */
export const CLIENT_SOURCES: readonly string[] = Array.from({ length: 50 }, (_, index) => `10.77.1.${201 + index}`);

/** The IPv6 equivalent of `CLIENT_SOURCES`. */
export const CLIENT_SOURCES6: readonly string[] = Array.from({ length: 60 }, (_, index) => `fd77:1::5:${190 + index}`);

/**
 * Returns the IPv6 address of a host on a network. All networks are /64. The last group of the address has the same
 * digits as the last octet of the host's IPv4 address.
 */
export function getAddress6(host: Host, network: Network): string {
  return network === 'mgmt' ? `fd77::${LAST_OCTET[host]}` : `fd77:${NETWORKS.indexOf(network)}::${LAST_OCTET[host]}`;
}

/**
 * Returns the MTU of a lab network in bytes. The management network uses jumbo frames, because every packet costs much
 * CPU time in a User-Mode Linux VM. With an MTU of 1,500, uploading the agent to a director would take 41 s of CPU
 * time. The other networks use the standard MTU.
 */
export function getMtu(network: Network): number {
  return network === 'mgmt' ? 9_000 : 1_500;
}

/**
 * Returns the interface name for a network. On every host, eth0 is on the `mgmt` network, eth1 on `front` and eth2 on
 * `back`.
 */
export function getInterfaceName(network: Network): string {
  return `eth${NETWORKS.indexOf(network)}`;
}

/** Returns a unique, locally administered MAC address for a host's interface. */
export function getMacAddress(host: Host, network: Network): string {
  const hex = (value: number) => value.toString(16).padStart(2, '0');
  return `02:00:0a:4d:${hex(NETWORKS.indexOf(network))}:${hex(LAST_OCTET[host])}`;
}

/**
 * Returns the memory size of a lab VM in MiB. Directors get more memory, because they run the agent (a supervisor
 * process and a VRRP process). The host computer allocates only the pages that the VM actually uses.
 */
export function getMemoryMib(machine: Machine, { directorMemoryMib = 384, hasDatabases }: MemorySettings): number {
  if (isDirector(machine)) return directorMemoryMib;
  return hasDatabases ? 512 : 256;
}

interface MemorySettings {
  readonly directorMemoryMib?: number;
  readonly hasDatabases?: true;
}

export function isDirector(machine: Machine): boolean {
  return machine.startsWith('lb');
}

export function isMachine(name: string): name is Machine {
  return ALL_MACHINES.some((machine) => machine === name);
}

export function isProfile(name: string): name is Profile {
  return PROFILES.some((profile) => profile === name);
}

/**
 * Parses the name of a lab host.
 * @throws LabError if the name is unknown
 */
export function parseHost(name: string): Host {
  return parseName(HOSTS, name, 'host');
}

/**
 * Parses the name of a lab machine.
 * @throws LabError if the name is unknown
 */
export function parseMachine(name: string): Machine {
  return parseName(ALL_MACHINES, name, 'machine');
}

/**
 * Parses the name of a lab network.
 * @throws LabError if the name is unknown
 */
export function parseNetwork(name: string): Network {
  return parseName(NETWORKS, name, 'network');
}

function parseName<Name extends string>(all: readonly Name[], name: string, kind: string): Name {
  const found = all.find((candidate) => candidate === name);
  if (found === undefined) {
    throw new LabError(`unknown lab ${kind} ${JSON.stringify(name)}`, {
      code: 5,
      hints: [`valid names: ${all.join(', ')}`],
    });
  }
  return found;
}
