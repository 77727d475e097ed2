/** Tests the exports that produce a single text: ipvsadm rules, DNS zone and Ansible inventory. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { formatAnsibleInventory } from '../../../src/controller/convert/ansible-inventory.ts';
import { formatDnsZone } from '../../../src/controller/convert/dns-zone.ts';
import { formatIpvsadmRules, formatNetmask } from '../../../src/controller/convert/ipvsadm/format-rules.ts';
import { resolveHosts } from '../../../src/controller/inventory/resolve-hosts.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { loadInventory } from '../inventory/load-single-file.ts';

const TOPOLOGIES = resolve(import.meta.dirname, '../../../inventory/topologies');

function loadExample(name: string): Config {
  const loaded = loadTopology(readFileSync(resolve(TOPOLOGIES, `${name}.yaml`), 'utf8'), name, TOPOLOGIES);
  if ('problems' in loaded) throw new Error('the example topology is invalid');
  return loaded.config;
}

describe('the ipvsadm export', () => {
  it('includes persistence, netmasks, flags, tunnels and thresholds', () => {
    expect(formatIpvsadmRules(loadExample('full')).split('\n')).toEqual(
      expect.arrayContaining([
        '-A -t 192.0.2.101:80 -s mh -b mh-fallback,mh-port',
        '-a -t 192.0.2.101:80 -r 192.0.2.21:80 -g -w 10 -x 5000 -y 4000',
        '-A -u 192.0.2.101:53 -s rr -o',
        '-a -t 192.0.2.101:25 -r 192.0.2.21:25 -i --tun-type gue --tun-port 6080 --tun-nocsum -w 4',
        expect.stringMatching(/^-A -f \d+ -s wrr -p 360 -M 255\.255\.255\.0$/),
        '-a -t 192.0.2.111:9000 -r 192.0.2.21:9001 -m -w 4',
      ]),
    );
  });

  it('gives only the first realserver of a service with one writer a weight', () => {
    expect(formatIpvsadmRules(loadExample('galera')).match(/-w \d/g)).toEqual(['-w 1', '-w 0', '-w 0']);
  });

  it('writes IPv6 addresses in brackets', () => {
    expect(formatIpvsadmRules(loadExample('ipv6'))).toContain('-a -t [fd77:1::101]:8080 -r [fd77:2::23]:80 -m -w 1\n');
  });
});

it.each([
  [0, '0.0.0.0'],
  [8, '255.0.0.0'],
  [20, '255.255.240.0'],
  [32, '255.255.255.255'],
])('/%d is the mask %s', (bits, mask) => expect(formatNetmask(bits)).toBe(mask));

it('the DNS export has one record for each address of a name', () => {
  expect(formatDnsZone({ dns: { 'a.example': ['192.0.2.1', '2001:db8::1'] as never } }, 60)).toBe(
    'a.example. 60 IN A 192.0.2.1\na.example. 60 IN AAAA 2001:db8::1\n',
  );
});

it("the Ansible export keeps the SSH settings, and uses a host's own address if `ssh.host` is not set", () => {
  const config = loadExample('full');
  const loaded = loadInventory(formatAnsibleInventory(config), 'inventory.yaml');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  const bare = { ...config, ssh: {}, directors: config.directors.map((director) => ({ ...director, ssh: {} })) };
  const hosts = resolveHosts(bare, loaded.inventory);
  expect(hosts.map(({ name, address }) => [name, address])).toEqual([
    ['lb1', 'lb1.mgmt.example.com'],
    ['lb2', 'lb2.mgmt.example.com'],
    ['lb3', '192.0.2.13'],
    ['web1', '192.0.2.21'],
    ['web2', '192.0.2.22'],
    ['web3', '2001:db8::23'],
    // An unmanaged realserver is not exported, so it has no address here.
    ['web4', 'web4'],
  ]);
  expect(hosts[0]).toMatchObject({ user: 'admin', port: 2222, jump: 'bastion.example.com', become: 'sudo' });
  expect([...loaded.inventory.groups.keys()]).toEqual(expect.arrayContaining(['directors', 'realservers', 'v4', 'v6']));
});
