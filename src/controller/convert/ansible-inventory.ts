/** The hosts of a topology as an Ansible YAML inventory: groups `directors`, `realservers` and the topology's own. Pure. */

import type { Address } from '../../model/address.ts';
import type { Config, SshConfig } from '../../model/config/config.ts';
import { yamlText } from './format-yaml.ts';
import { type Entry, entry, map } from './topology-draft.ts';

export function ansibleText(config: Config): string {
  const { directors, realservers, ssh } = config;
  const known = new Set(directors.map(({ name }) => name));
  const groups = [...new Set(realservers.flatMap((one) => one.groups))];
  const children = [
    group(
      'directors',
      directors.map(({ name, dips, ssh: own }) => hostEntry(name, own, dips[0]?.address)),
    ),
    group(
      'realservers',
      // One that is a director too has its variables there.
      realservers.map(({ name, rips, ssh: own }) =>
        known.has(name) ? entry(name, map()) : hostEntry(name, own, rips[0]),
      ),
    ),
    ...groups.map((name) =>
      group(
        name,
        realservers.filter((one) => one.groups.includes(name)).map((one) => entry(one.name, map())),
      ),
    ),
  ];
  const vars = variables(ssh);
  const all = map(vars.length === 0 ? null : entry('vars', map(...vars)), entry('children', map(...children)));
  return yamlText(map(entry('all', all)));
}

function group(name: string, hosts: readonly Entry[]): Entry | null {
  return hosts.length === 0 ? null : entry(name, map(entry('hosts', map(...hosts))));
}

/** Ansible has no other way to find it than its name. */
function hostEntry(name: string, ssh: SshConfig, address: Address | undefined): Entry {
  const host = ssh.host ?? address;
  return entry(name, map(host === undefined ? null : entry('ansible_host', host), ...variables(ssh)));
}

function variables({ user, port, identity, jump, become }: SshConfig): Entry[] {
  return [
    ...(user === undefined ? [] : [entry('ansible_user', user)]),
    ...(port === undefined ? [] : [entry('ansible_port', port)]),
    ...(identity === undefined ? [] : [entry('ansible_private_key_file', identity)]),
    ...(jump === undefined ? [] : [entry('ansible_ssh_common_args', `-o ProxyJump=${jump}`)]),
    ...(become === undefined ? [] : [entry('ansible_become', become !== 'none')]),
    ...(become === undefined || become === 'none' ? [] : [entry('ansible_become_method', become)]),
  ];
}
