/**
 * Exports the hosts of a topology as an Ansible YAML inventory, with the groups `directors`, `realservers` and those of
 * the topology. Unmanaged realservers are left out, so that a play for all hosts does not log in to them.
 */

import type { Address } from '../../model/address.ts';
import type { Config, SshConfig } from '../../model/config/config.ts';
import { listUnmanagedRealservers } from '../../model/config/unmanaged-realservers.ts';
import { type Entry, entry, map } from './editable-yaml-tree.ts';
import { formatYaml } from './format-yaml.ts';

export function formatAnsibleInventory(config: Config): string {
  const { directors, ssh } = config;
  const realservers = config.realservers.filter(({ unmanaged }) => !unmanaged);
  const directorNames = new Set(directors.map(({ name }) => name));
  const groups = [...new Set(realservers.flatMap((realserver) => realserver.groups))];
  const children = [
    buildGroup(
      'directors',
      directors.map(({ name, dips, ssh: hostSsh }) => buildHostEntry(name, hostSsh, dips[0]?.address)),
    ),
    buildGroup(
      'realservers',
      // A realserver that is also a director already has its variables in the `directors` group.
      realservers.map(({ name, rips, ssh: hostSsh }) =>
        directorNames.has(name) ? entry(name, map()) : buildHostEntry(name, hostSsh, rips[0]),
      ),
    ),
    ...groups.map((name) =>
      buildGroup(
        name,
        realservers
          .filter((realserver) => realserver.groups.includes(name))
          .map((realserver) => entry(realserver.name, map())),
      ),
    ),
  ];
  const vars = buildSshVariables(ssh);
  const all = map(vars.length === 0 ? null : entry('vars', map(...vars)), entry('children', map(...children)));
  const omitted = listUnmanagedRealservers(config).map((name) => `# ${name} is left out, because it is unmanaged.\n`);
  return `${omitted.join('')}${formatYaml(map(entry('all', all)))}`;
}

function buildGroup(name: string, hosts: readonly Entry[]): Entry | null {
  return hosts.length === 0 ? null : entry(name, map(entry('hosts', map(...hosts))));
}

/**
 * Builds the inventory entry of a host. The entry sets `ansible_host`, because Ansible would otherwise have to resolve
 * the host's name.
 */
function buildHostEntry(name: string, ssh: SshConfig, address: Address | undefined): Entry {
  const host = ssh.host ?? address;
  return entry(name, map(host === undefined ? null : entry('ansible_host', host), ...buildSshVariables(ssh)));
}

function buildSshVariables({ user, port, identity, jump, become }: SshConfig): Entry[] {
  return [
    ...(user === undefined ? [] : [entry('ansible_user', user)]),
    ...(port === undefined ? [] : [entry('ansible_port', port)]),
    ...(identity === undefined ? [] : [entry('ansible_private_key_file', identity)]),
    ...(jump === undefined ? [] : [entry('ansible_ssh_common_args', `-o ProxyJump=${jump}`)]),
    ...(become === undefined ? [] : [entry('ansible_become', become !== 'none')]),
    ...(become === undefined || become === 'none' ? [] : [entry('ansible_become_method', become)]),
  ];
}
