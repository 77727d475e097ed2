import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { buildSeedFiles } from '../../vm-lab/first-boot-config-disk.ts';
import { ALL_MACHINES, getAddress, getAddress6, HOSTS, MACHINES, NETWORKS } from '../../vm-lab/hosts-and-addresses.ts';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { buildNetworkScript, getBridgePort } from '../../vm-lab/network.ts';
import { parseDurationMs, parsePercent } from '../../vm-lab/parse-units.ts';
import { renderInventory } from '../../vm-lab/ssh.ts';

const COMMITTED = resolve(import.meta.dirname, '../../inventory/lab.yaml');

it('keeps inventory/lab.yaml equal to the inventory of the default lab', async () => {
  expect(await readFile(COMMITTED, 'utf8')).toBe(renderInventory('~/.local/state/lvsctl/lab/default'));
});

it('gives every machine its address and SSH options in the inventory', async () => {
  const { all } = parse(await readFile(COMMITTED, 'utf8'));
  const hosts = { ...all.children.directors.hosts, ...all.children.realservers.hosts };
  expect(Object.entries(hosts)).toEqual(MACHINES.map((name) => [name, { ansible_host: getAddress(name, 'mgmt') }]));
  expect(all.vars.ansible_ssh_common_args).toMatch(
    /^-o ProxyCommand="\S+ %h %p" -o UserKnownHostsFile=\S+ -o \S+=yes$/,
  );
});

it('assigns the documented addresses', () => {
  expect(NETWORKS.map((network) => getAddress('lb1', network))).toEqual(['10.77.0.11', '10.77.1.11', '10.77.2.11']);
  expect(NETWORKS.map((network) => getAddress6('lb1', network))).toEqual(['fd77::11', 'fd77:1::11', 'fd77:2::11']);
  expect(HOSTS.map((host) => getAddress(host, 'front').split('.')[3])).toEqual([
    '11',
    '12',
    '13',
    '21',
    '22',
    '23',
    '254',
  ]);
});

it('creates each veth pair once, with a name within the kernel’s length limit', () => {
  const ports = HOSTS.flatMap((host) => NETWORKS.map((network) => getBridgePort(host, network)));
  for (const port of ports) {
    expect(port.length).toBeLessThan(16);
    expect(buildNetworkScript('uml', ALL_MACHINES).split(`peer name ${port}`)).toHaveLength(2);
  }
});

it.each(['', 'A', '-x', 'a/b', '..', 'x'.repeat(32)])('rejects %j as a lab name', (name) => {
  expect(() => getLabPaths(name)).toThrow('invalid lab name');
});

it('parses durations and percentages, and requires a unit', () => {
  expect(['50ms', '3s', '1.5s', '2m'].map(parseDurationMs)).toEqual([50, 3000, 1500, 120_000]);
  expect(['0%', '10%', '0.5%', '100%'].map(parsePercent)).toEqual([0, 10, 0.5, 100]);
  for (const bad of ['', '3', 's', '-1s', '3 s', '1h']) expect(() => parseDurationMs(bad)).toThrow('invalid duration');
  for (const bad of ['', '10', '%', '-1%', '101%']) expect(() => parsePercent(bad)).toThrow('invalid packet loss');
});

it('uses a default-deny firewall in the hostile profile, with HTTP open only on web servers', () => {
  const seed = (machine: 'lb1' | 'web1') =>
    buildSeedFiles({ machine, profile: 'hostile', backend: 'uml', hostKey: 'key', loginKey: 'key' });
  expect(seed('lb1')['/etc/lab/firewall']).toContain(':INPUT DROP');
  expect(seed('lb1')['/etc/lab/firewall']).not.toContain('80,443');
  expect(seed('web1')['/etc/lab/firewall']).toContain('--dports 80,443 -j ACCEPT');
  const plain = buildSeedFiles({ machine: 'lb1', profile: 'default', backend: 'uml', hostKey: 'key', loginKey: 'key' });
  expect(Object.keys(plain).filter((path) => path.includes('firewall') || path.includes('network/'))).toEqual([]);
});
