/**
 * Exports the hosts of a topology as an Ansible YAML inventory, with the groups `directors`, `realservers` and those of
 * the topology. Unmanaged realservers are left out, so that a play for all hosts does not log in to them.
 */

import type { Address } from '../../model/address.ts';
import type { Config, SshConfig } from '../../model/config/config.ts';
import { listUnmanagedRealservers } from '../../model/config/unmanaged-realservers.ts';
import { type Entry, entry, map } from './editable-yaml-tree.ts';
import { formatYaml } from './format-yaml.ts';
import type { UnsupportedSetting } from './keepalived/export/unsupported-settings.ts';

const RESERVED_GROUPS: readonly string[] = ['all', 'ungrouped', 'directors', 'realservers'];

/** Each host gets `ansible_host`, because Ansible would otherwise have to resolve its name. */
export function formatAnsibleInventory(config: Config): string {
  const { directors, ssh } = config;
  const realservers = config.realservers.filter(({ unmanaged }) => !unmanaged);
  const directorNames = new Set(directors.map(({ name }) => name));
  const groups = listGroups(config).filter((name) => !RESERVED_GROUPS.includes(name));
  const toHostEntry = (name: string, own: SshConfig, address: Address | undefined): Entry =>
    entry(name, map(buildText('ansible_host', own.host ?? ssh.host ?? address), ...buildSshVariables(own)));
  const findRealserver = (name: string) => realservers.find((realserver) => realserver.name === name);
  const children = [
    buildGroup(
      'directors',
      directors.map(({ name, dips, ssh: hostSsh }) =>
        toHostEntry(name, { ...findRealserver(name)?.ssh, ...hostSsh }, dips[0]?.address),
      ),
    ),
    buildGroup(
      'realservers',
      // A realserver that is also a director already has its variables in the `directors` group.
      realservers.map(({ name, rips, ssh: hostSsh }) =>
        directorNames.has(name) ? entry(name, map()) : toHostEntry(name, hostSsh, rips[0]),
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

function listGroups({ realservers }: Config): string[] {
  return [...new Set(realservers.flatMap(({ groups, unmanaged }) => (unmanaged ? [] : groups)))];
}

/** Ansible would evaluate a text with braces as a template. */
function buildText(key: string, value: string | undefined): Entry | null {
  if (value === undefined) return null;
  return entry(key, /\{[{%#]/.test(value) ? { kind: 'value', value, tag: '!unsafe' } : value);
}

function buildSshVariables({ user, port, identity, jump, become }: SshConfig): Entry[] {
  // Ansible splits its SSH arguments like a shell.
  const jumpArguments = jump && `-o ProxyJump=${jump.replaceAll(/['"\\]/g, '\\$&')}`;
  return [
    buildText('ansible_user', user),
    port === undefined ? null : entry('ansible_port', port),
    buildText('ansible_private_key_file', identity),
    buildText('ansible_ssh_common_args', jumpArguments),
    become === undefined ? null : entry('ansible_become', become !== 'none'),
    become === undefined || become === 'none' ? null : entry('ansible_become_method', become),
  ].filter((found) => found !== null);
}

export function listAnsibleLosses(config: Config): UnsupportedSetting[] {
  const hasPassword = [config, ...config.directors, ...config.realservers].some(({ ssh }) => ssh.becomePassword);
  return [
    ...(config.inventory === null ? [] : [{ path: 'inventory', why: 'its variables are not copied' }]),
    ...(hasPassword ? [{ path: 'ssh.become_password', why: 'secrets are left out; use -K, or Ansible Vault' }] : []),
    ...listGroups(config)
      .filter((name) => RESERVED_GROUPS.includes(name))
      .map((name) => ({ path: `groups.${name}`, why: 'the export has its own group of this name' })),
  ];
}
