import { describe, expect, it } from 'vitest';
import type { Host } from '../../../src/controller/inventory/host.ts';
import { listAllHosts, resolveHosts, resolveInventoryHosts } from '../../../src/controller/inventory/resolve-hosts.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { loadInventory } from './load-single-file.ts';

const HEAD = `
cluster: a
ssh: { user: everyone, port: 2022, become: doas }
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 }, ssh: { host: lb2.mgmt, user: own } } }
realservers: { web1: { rip: 10.0.0.3 } }
groups: { blue: [web1] }
`;

function load(inventoryText: string | null) {
  const topology = loadTopology(HEAD, '/t/topology.yaml');
  if ('problems' in topology) throw new Error('invalid test topology');
  const inventory = inventoryText === null ? null : loadInventory(inventoryText, 'i');
  if (inventory !== null && 'problems' in inventory) throw new Error(inventory.problems[0]?.message);
  return [topology.config, inventory?.inventory ?? null] as const;
}

function hosts(inventoryText: string | null): Map<string, Host> {
  return new Map(resolveHosts(...load(inventoryText)).map((host) => [host.name, host]));
}

describe('listAllHosts', () => {
  it('includes inventory-only hosts, but takes directors and realservers only from the topology', () => {
    const found = listAllHosts(...load('[realservers]\nweb1\nweb9\n[directors]\nweb1\nlb9\n[spare]\nweb9\n'));
    const members = (group: string) => found.filter(({ groups }) => groups.includes(group)).map(({ name }) => name);
    expect(['directors', 'realservers', 'spare'].map(members)).toEqual([['lb1', 'lb2'], ['web1'], ['web9']]);
  });
});

describe('resolveHosts', () => {
  it("uses the host name as the address and the topology's settings when there is no inventory", () => {
    expect(hosts(null).get('web1')).toEqual({
      name: 'web1',
      address: 'web1',
      hasExplicitAddress: false,
      unusable: null,
      port: 2022,
      user: 'everyone',
      identity: null,
      password: null,
      proxyCommand: null,
      jump: null,
      knownHostsFiles: null,
      hostKeyPolicy: null,
      identitiesOnly: null,
      transport: null,
      become: 'doas',
      becomePassword: null,
      sshArguments: [],
      groups: ['realservers', 'blue'],
    });
  });

  it('lets the inventory override topology defaults, and per-host topology settings override the inventory', () => {
    const found = hosts(
      'all: { vars: { ansible_user: inv }, hosts: { lb1: { ansible_host: 192.0.2.1 }, lb2: { ansible_host: 192.0.2.2, ansible_port: "22" } } }',
    );
    expect(found.get('lb1')).toMatchObject({
      address: '192.0.2.1',
      user: 'inv',
      port: 2022,
      groups: ['all', 'directors'],
    });
    expect(found.get('lb2')).toMatchObject({ address: 'lb2.mgmt', user: 'own', port: 22 });
    expect(found.get('web1')).toMatchObject({ address: 'web1', user: 'everyone' });
  });

  it.each([
    ['{ ansible_ssh_private_key_file: ~/k, ansible_password: p }', { identity: '~/k', password: 'p' }],
    ['{ ansible_become: yes, ansible_become_pass: s }', { become: 'sudo', becomePassword: 's' }],
    ['{ ansible_become: true, ansible_become_method: doas }', { become: 'doas' }],
    ['{ ansible_ssh_common_args: -o ProxyJump=me@b:22 }', { jump: 'me@b:22', proxyCommand: null }],
    ['{ ansible_ssh_common_args: -o ProxyCommand="x %h" -J b }', { jump: null, proxyCommand: 'x %h' }],
    ['{ ansible_ssh_common_args: -o ProxyCommand=none }', { proxyCommand: 'none' }],
    ['{ ansible_ssh_common_args: -o User=arg -o Port=99, ansible_user: var }', { user: 'var', port: 99 }],
    ['{ ansible_ssh_extra_args: -o UserKnownHostsFile="~/a ~/b" }', { knownHostsFiles: ['~/a', '~/b'] }],
    ['{ ansible_ssh_args: -o StrictHostKeyChecking=accept-new }', { hostKeyPolicy: 'accept-new' }],
    ['{ ansible_ssh_args: -o StrictHostKeyChecking=ask }', { hostKeyPolicy: 'strict' }],
    ['{ ansible_host: web1 }', { address: 'web1', hasExplicitAddress: true }],
    ['{ ansible_password: 246810, ansible_user: 1000 }', { password: '246810', user: '1000' }],
    ['{ ansible_become_password: 1.0, ansible_become: 1 }', { becomePassword: '1.0', become: 'sudo' }],
    ['{ ansible_user: ~, ansible_become_user: postgres }', { user: 'everyone' }],
    ['{ ansible_connection: ansible.builtin.local, ansible_port: x }', { transport: 'local' }],
    ['{ ansible_user: root, ansible_become_method: su }', { user: 'root' }],
    ['{ ansible_ssh_extra_args: -o HostKeyAlias=a }', { sshArguments: ['-o', 'HostKeyAlias=a'] }],
    ['{ ansible_connection: local }', { transport: 'local' }],
    ['{ ansible_host_key_checking: no }', { hostKeyPolicy: 'off' }],
    ['{ ansible_ssh_args: -o IdentitiesOnly=yes -i /k }', { identitiesOnly: true, identity: '/k' }],
  ])('%s', (vars, expected) => {
    expect(hosts(`all: { hosts: { web1: ${vars} } }`).get('web1')).toMatchObject({ ...expected, unusable: null });
  });

  it.each([
    ['ansible_port: ssh', "1:39: ansible_port: 'ssh' is not supported (expected a port from 1 to 65535)"],
    ['ansible_connection: winrm', "ansible_connection: 'winrm' is not supported (expected one of ssh, smart,"],
    ['ansible_become: maybe', "ansible_become: 'maybe' is not supported (expected true or false)"],
    ['ansible_become_method: su', "ansible_become_method: 'su' is not supported (expected one of sudo, doas)"],
    ['ansible_host: ""', "ansible_host: '' is not supported (expected a host name or an address)"],
    ['ansible_password: [hunter2]', 'ansible_password: the value is not supported (expected text)'],
    ['ansible_password: !vault x', 'ansible_password: the content is encrypted with Ansible Vault'],
    ['ansible_ssh_args: -o ProxyCommand=sshpass hunter2', 'ansible_ssh_args: a word is not an option of ssh'],
    [`ansible_ssh_args: "-o ProxyCommand='ssh x"`, 'ansible_ssh_args: missing closing quote'],
    ['ansible_ssh_args: -o Compression', 'ansible_ssh_args: -o needs a keyword and a value'],
    ['ansible_ssh_args: -L 80:a:80', 'ansible_ssh_args: the option -L is not supported'],
    ['ansible_ssh_args: -p x', 'ansible_ssh_args: the port is not a number from 1 to 65535'],
  ])('marks only the host with %s as unusable', (vars, cause) => {
    const found = hosts(`all: { hosts: { web1: { ${vars} }, lb1: } }`);
    expect(found.get('web1')?.unusable).toContain(cause);
    expect(found.get('web1')?.unusable).not.toContain('hunter2');
    expect(found.get('lb1')?.unusable).toBeNull();
  });

  it('does not check a value that the topology overrides', () => {
    expect(hosts('all: { hosts: { lb2: { ansible_host: !vault x } } }').get('lb2')?.unusable).toBeNull();
  });

  it('resolves the hosts of an inventory without a topology', () => {
    const loaded = loadInventory('web: { hosts: { "w[1:2]": { ansible_port: 5 } } }', 'i');
    if ('problems' in loaded) throw new Error('invalid test inventory');
    expect(
      resolveInventoryHosts(loaded.inventory, ['w1', 'w2']).map(({ name, port, groups }) => [name, port, groups]),
    ).toEqual([
      ['w1', 5, ['all', 'web']],
      ['w2', 5, ['all', 'web']],
    ]);
  });
});
