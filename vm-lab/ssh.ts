/**
 * Sets up SSH access to the machines. Each lab has its own keys, and the host keys are added to known_hosts before the
 * first boot. The same settings are written as an ssh_config for OpenSSH and as an inventory for Ansible and lvsctl.
 * The ProxyCommand must start quickly, because `lvsctl plan` runs it for every host. It therefore uses only nsenter and
 * socat.
 */
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { getAddress, isDirector, MACHINES, type Machine } from './hosts-and-addresses.ts';
import { getMachineDir, type LabPaths } from './lab-paths.ts';
import { buildClientPrefix, type Namespace } from './namespace.ts';

export const LOGIN_USER = 'ops';

export interface LabKeys {
  /** The SSH public key that may log in to the machines. */
  readonly login: string;
  /** The private SSH host key of each machine. */
  readonly hosts: ReadonlyMap<Machine, string>;
}

/** Generates the login key and the host keys, and writes known_hosts. */
export async function generateKeys(paths: LabPaths, machines: readonly Machine[]): Promise<LabKeys> {
  const hostKey = (machine: Machine) => join(getMachineDir(paths, machine), 'host_key');
  await Promise.all([generateKey(paths.key), ...machines.map((machine) => generateKey(hostKey(machine)))]);
  const lines = await Promise.all(
    machines.map(async (machine) => {
      const [kind, key] = (await readFile(`${hostKey(machine)}.pub`, 'utf8')).split(' ');
      return `${machine},${getAddress(machine, 'mgmt')} ${kind} ${key}\n`;
    }),
  );
  await writeFile(paths.knownHosts, lines.join(''));
  const hosts = await Promise.all(
    machines.map(async (machine) => [machine, await readFile(hostKey(machine), 'utf8')] as const),
  );
  return { login: await readFile(`${paths.key}.pub`, 'utf8'), hosts: new Map(hosts) };
}

async function generateKey(path: string): Promise<void> {
  await execa('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'lab', '-f', path]);
}

/** Writes the files needed to reach the machines over SSH: the ProxyCommand script, ssh_config and the inventory. */
export async function writeSshFiles(
  paths: LabPaths,
  namespace: Namespace,
  machines: readonly Machine[],
): Promise<void> {
  const enter = buildClientPrefix(namespace).join(' ');
  const connect = 'socat - "TCP:$1:$2,nodelay,connect-timeout=10"';
  // nsenter fails if the caller is already in the lab's namespaces, as under `lvsctl lab exec client`.
  const isInside = `[ /proc/self/ns/net -ef /proc/${namespace.pid}/ns/net ]`;
  await writeFile(paths.proxy, `#!/bin/sh\n${isInside} && exec ${connect}\nexec ${enter} ${connect}\n`);
  await chmod(paths.proxy, 0o755);
  await writeFile(paths.sshConfig, renderSshConfig(paths, machines));
  await writeFile(paths.inventory, renderInventory(paths.folder, machines));
}

function renderSshConfig(paths: LabPaths, machines: readonly Machine[]): string {
  const hosts = machines.map((machine) => `Host ${machine}\n  HostName ${getAddress(machine, 'mgmt')}\n`);
  return `${hosts.join('')}Host *
  User ${LOGIN_USER}
  IdentityFile ${paths.key}
  IdentitiesOnly yes
  UserKnownHostsFile ${paths.knownHosts}
  GlobalKnownHostsFile /dev/null
  StrictHostKeyChecking yes
  ProxyCommand ${paths.proxy} %h %p
`;
}

/**
 * Returns the inventory in Ansible's YAML format. A test checks that inventory/lab.yaml equals this text for the
 * default lab.
 */
export function renderInventory(folder: string, all: readonly Machine[] = MACHINES): string {
  const lines = (machines: readonly Machine[]) =>
    machines.map((machine) => `        ${machine}: { ansible_host: ${getAddress(machine, 'mgmt')} }\n`).join('');
  return `# Inventory of the machines started by lvsctl lab up${all === MACHINES ? '' : ' --scale-out'}. Works with lvsctl and Ansible.
all:
  children:
    directors:
      hosts:
${lines(all.filter(isDirector))}    realservers:
      hosts:
${lines(all.filter((machine) => !isDirector(machine)))}  vars:
    ansible_user: ${LOGIN_USER}
    ansible_private_key_file: ${folder}/key
    ansible_ssh_common_args: >-
      -o ProxyCommand="${folder}/proxy %h %p"
      -o UserKnownHostsFile=${folder}/known_hosts
      -o StrictHostKeyChecking=yes
    ansible_python_interpreter: /usr/bin/python3
`;
}
