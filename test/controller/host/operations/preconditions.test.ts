import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { checkPreconditions } from '../../../../src/controller/host/operations/preconditions.ts';
import { buildHostQuery } from '../../../../src/controller/host/operations/required-host-facts.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { parseIptablesFilter } from '../../../../src/model/firewall/iptables-rules.ts';
import { configuration, instance } from '../../../agent/vrrp/protocol/config-fixtures.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { address, convergedFacts, runningAgent } from './host-facts-fixture.ts';

const lb1 = buildDesiredHosts(loadExampleTopology('dr'))[0]!;
const ready: HostFacts = {
  ...convergedFacts(lb1),
  network: {
    ...convergedFacts(lb1).network,
    addresses: [{ device: 'eth1', address: address('10.77.1.11'), prefixLength: 24 }],
  },
};
const closed = { filters: [parseIptablesFilter('iptables', ['-P INPUT DROP'])!] };
const system = (change: Partial<HostFacts['system']>): HostFacts => ({
  ...ready,
  agent: runningAgent({ state: null, silence: 'it is not running' }),
  system: { ...ready.system, ...change },
});

/** A director whose script runs as root. */
const withRootScript = (): typeof lb1 => {
  const text = `cluster: shop
directors: { lb1: { dip: { eth1: 10.77.1.11 } } }
scripts: { own: { run: [/bin/sh, /opt/check.sh], user: root }, other: { run: [/bin/sh, /opt/other.sh] } }
vrrp: { public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1], track: { scripts: [own, other] } } }
`;
  const loaded = loadTopology(text, 't');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return buildDesiredHosts(loaded.config)[0]!;
};

const listRootFiles = ({ director }: typeof lb1) =>
  director?.commands
    .filter(({ user }) => user === 'root')
    .map(({ name, files }) => ({ name, files: files.map(({ file }) => file) }));

describe('preconditions', () => {
  it('check path permissions only for scripts that run as root', () => {
    const desired = withRootScript();
    expect(buildHostQuery(desired, null).rootPrograms).toEqual(['/bin/sh', '/opt/check.sh']);
    expect(buildHostQuery(lb1, null).rootPrograms).toEqual([]);
    expect(messagesOf(checkPreconditions(desired, ready, 'check'))).toEqual([]);
    expect(
      messagesOf(checkPreconditions(desired, { ...ready, changeable: { '/opt/check.sh': 'opt' } }, 'check')),
    ).toEqual([
      "script own would run /opt/check.sh as root, but non-root users can modify 'opt' in its path. Make it owned and writable only by root, or set a different `user`.",
    ]);
  });

  it('include notify commands of instances and sync groups that run as root', () => {
    const notify = { master: ['/opt/up.sh'], backup: null, fault: null, stop: null, any: ['/bin/sh', '/opt/any.sh'] };
    const config = configuration([instance({ notify: { ...notify, user: 'root' } })], {
      syncGroups: [
        { name: 'g', members: ['public'], notify: { ...notify, master: null, user: 'root' }, alert: true },
        { name: 'h', members: ['public'], notify: { ...notify, user: 'nobody' }, alert: true },
      ],
    });
    const desired = buildDesiredHosts(config)[0]!;
    expect(listRootFiles(desired)).toEqual([
      { name: 'a notify command of public', files: ['/opt/up.sh', '/bin/sh', '/opt/any.sh'] },
      { name: 'a notify command of g', files: ['/bin/sh', '/opt/any.sh'] },
    ]);
  });

  it('include each script check that runs as root once', () => {
    const loaded = loadTopology(
      `cluster: a
directors: { lb1: { dip: { eth1: 10.77.1.11 }, vips: [10.77.1.100] } }
realservers: { web1: { rip: 10.77.1.21 }, web2: { rip: 10.77.1.22 } }
services:
  web: { listen: '10.77.1.100:80', mode: dr, checks: [{ script: [/opt/check.sh], user: root }, { script: [/opt/other.sh] }] }
`,
      't',
    );
    if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
    expect(listRootFiles(buildDesiredHosts(loaded.config)[0]!)).toEqual([
      { name: 'a script check of service web', files: ['/opt/check.sh'] },
    ]);
  });

  it('advise another scheduler if the kernel lacks twos', () => {
    const desired = {
      ...lb1,
      modules: lb1.modules.map((found) => ({ ...found, name: found.name.replace('wrr', 'twos') })),
    };
    const facts = { ...ready, modules: { ...ready.modules, ip_vs_twos: 'absent' } };
    expect(messagesOf(checkPreconditions(desired, facts, 'check')).join()).toContain(
      'ip_vs_twos is missing; choose another scheduler',
    );
  });

  it('pass on a suitable host', () => {
    expect(messagesOf(checkPreconditions(lb1, ready, 'check'))).toEqual([]);
  });

  it.each<[string, HostFacts]>([
    ['systemd, which is not running', system({ systemd: false })],
    [
      'has no glibc for x86_64 or aarch64 (its dynamic loader, ld-linux, was not found)',
      system({ architecture: null }),
    ],
    ['this host is riscv64', system({ architecture: null, machine: 'riscv64' })],
    ['glibc 2.28 or later, but this host has 2.27', system({ glibc: '2.27' })],
    [
      'kernel module ip_vs_wrr is missing; install it: apt-get install --reinstall linux-image-6.1.0.',
      { ...ready, modules: { ip_vs: 'loaded', ip_vs_wrr: 'absent' } },
    ],
    [
      'keepalived is running',
      { ...ready, units: { 'keepalived.service': { active: true, enabled: false, stale: false } } },
    ],
    ['10.77.1.11 on eth1', { ...ready, network: { ...ready.network, addresses: [] } }],
    [
      'no route to realserver 10.77.1.22',
      { ...ready, network: { ...ready.network, ways: { [address('10.77.1.21')]: { device: 'eth1', via: null } } } },
    ],
    [
      '10.77.1.22 is behind the router 10.77.1.254',
      {
        ...ready,
        network: {
          ...ready.network,
          ways: {
            [address('10.77.1.21')]: { device: 'eth1', via: null },
            [address('10.77.1.22')]: { device: 'eth1', via: address('10.77.1.254') },
          },
        },
      },
    ],
    [
      'the firewall (iptables, chain INPUT) blocks required traffic: protocol 112 from 10.77.1.12 (VRRP), tcp port 80 (service http), udp port 8848',
      { ...ready, firewall: closed },
    ],
  ])('report a single problem: %s', (expectedText, facts) => {
    const problems = messagesOf(checkPreconditions(lb1, facts, 'check'));
    expect(problems).toHaveLength(1);
    expect(problems[0]).toContain(expectedText);
    expect(problems[0]).toMatch(/^.*(\.|:(\n {4}iptables .*)+)$/);
  });

  it('require a link-local address other than a VIP for IPv6 multicast VRRP', () => {
    const speaker = { ...lb1.director!.instances[0]!, name: 'six', family: 6 as const, source: null };
    const vip = { address: address('fe80::100'), interface: 'eth1' };
    const desired = { ...lb1, director: { ...lb1.director!, instances: [speaker], vips: [vip] } };
    const has = (device: string, text: string): HostFacts => {
      const more = { device, address: address(text), prefixLength: 64 };
      return { ...ready, network: { ...ready.network, addresses: [...ready.network.addresses, more] } };
    };
    expect(messagesOf(checkPreconditions(desired, has('eth1', 'fe80::1'), 'check'))).toEqual([]);
    for (const facts of [ready, has('eth2', 'fe80::1'), has('eth1', 'fe80::100'), has('eth1', '2001:db8::1')])
      expect(messagesOf(checkPreconditions(desired, facts, 'check'))).toEqual([
        expect.stringMatching(/^VRRP instance six needs an IPv6 link-local address on eth1, but there is none\. /),
      ]);
  });

  it('skip the firewall with `firewall: ignore`', () => {
    expect(messagesOf(checkPreconditions(lb1, { ...ready, firewall: closed }, 'ignore'))).toEqual([]);
  });

  it('accept glibc 2.28 and later, including 3.0', () => {
    for (const glibc of ['2.28', '2.36', '3.0', null])
      expect(messagesOf(checkPreconditions(lb1, system({ glibc }), 'check'))).toEqual([]);
  });
});
