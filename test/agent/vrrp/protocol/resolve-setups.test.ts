import { describe, expect, it } from 'vitest';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import { address, configuration, instance, instance6, vip } from './config-fixtures.ts';

const HOST = [
  { interface: 'eth1', address: address('10.9.0.1'), prefixLength: 24 },
  { interface: 'eth2', address: address('10.9.1.1'), prefixLength: 24 },
  { interface: 'eth3', address: address('10.0.0.1'), prefixLength: 8 },
];

describe('resolveSetups', () => {
  it('returns no setups for a director that is in no instance', () => {
    expect(resolveSetups(configuration([instance()]), 'c', HOST)).toEqual({ instances: [], held: [] });
  });

  it('uses the settings of this director and lists other directors and foreign routers as peers', () => {
    const [setup] = resolveSetups(
      configuration([instance({ foreignPeers: [address('10.9.0.9')] })]),
      'b',
      HOST,
    ).instances;
    expect(setup).toMatchObject({
      source: '10.9.0.2',
      interface: 'eth1',
      basePriority: 100,
      peers: ['10.9.0.1', '10.9.0.9'],
      advertised: ['10.9.0.100'],
      syncGroup: null,
      password: null,
    });
  });

  it('includes extra VIPs in the addresses but does not advertise them', () => {
    const config = configuration([instance({ extraVips: [vip('192.0.2.9', { interface: 'lo', scope: 'host' })] })]);
    const [setup] = resolveSetups(config, 'a', HOST).instances;
    expect(setup?.advertised).toEqual(['10.9.0.100']);
    expect(setup?.addresses.map((item) => `${item.address} ${item.interface} ${item.scope}`)).toEqual([
      '10.9.0.100 eth1 global',
      '192.0.2.9 lo host',
    ]);
  });

  it.each([
    ['10.9.1.77', 'eth2', 'the network that contains it'],
    ['10.1.2.3', 'eth3', 'the only matching network, although it is wide'],
    ['10.9.0.77', 'eth1', 'the more specific of two networks'],
    ['192.0.2.1', 'eth1', 'no matching network, so the interface of the instance'],
  ])('puts %s on %s: %s', (text, on) => {
    const [setup] = resolveSetups(configuration([instance({ vips: [vip(text)] })]), 'a', HOST).instances;
    expect(setup?.addresses[0]?.interface).toBe(on);
  });

  it('uses a link-local address that is not a VIP as the source for IPv6 multicast', () => {
    const config = configuration([instance6({ transport: 'multicast', vips: [vip('fe80::100'), vip('fd09::100')] })]);
    const on = (name: string, text: string) => ({ interface: name, address: address(text), prefixLength: 64 });
    const resolveWith = (...more: ReturnType<typeof on>[]) =>
      resolveSetups(config, 'a', [...HOST, ...more]).instances[0];
    expect(resolveWith(on('eth2', 'fe80::2'), on('eth1', 'fd09::1'), on('eth1', 'fe80::100'))?.source).toBeNull();
    const found = resolveWith(
      on('eth2', 'fe80::2'),
      on('eth1', 'fe80::100'),
      on('eth1', 'fe80::1'),
      on('eth1', 'fe80::3'),
    );
    expect(found).toMatchObject({ source: 'fe80::1', peers: [], group: 'ff02::12' });
    expect(found?.addresses.map((item) => `${item.address}/${item.prefixLength} ${item.interface}`)).toEqual([
      'fe80::100/128 eth1',
      'fd09::100/128 eth1',
    ]);
  });

  it('does not treat an existing VIP as a network of the host', () => {
    const wide = { interface: 'eth2', address: address('10.9.5.100'), prefixLength: 24 };
    const vips = [vip('10.9.5.100', { prefixLength: 24 }), vip('10.9.5.101')];
    const [setup] = resolveSetups(configuration([instance({ vips })]), 'a', [...HOST.slice(0, 2), wide]).instances;
    expect(setup?.addresses.map((item) => item.interface)).toEqual(['eth1', 'eth1']);
  });

  it('moves VIPs to the virtual MAC interface, except those on other interfaces', () => {
    const virtualMac = { enabled: true, transmitFrom: 'virtual' } as const;
    const vips = [vip('10.9.0.100'), vip('192.0.2.1', { interface: 'eth1' }), vip('192.0.2.2', { interface: 'lo' })];
    const [setup] = resolveSetups(configuration([instance({ virtualMac, vips })]), 'a', HOST).instances;
    expect(setup?.virtualMac).toEqual({ interface: 'vrrp.51', mac: '00:00:5e:00:01:33', transmitFrom: 'virtual' });
    expect(setup?.interface).toBe('eth1');
    expect(setup?.addresses.map((item) => item.interface)).toEqual(['vrrp.51', 'vrrp.51', 'lo']);
  });

  it('resolves trackers, including reverse, start state and file paths', () => {
    const script = { name: 'x', run: ['/bin/true'], intervalMs: 1000, timeoutMs: 1000, weight: 0, reverse: true, rise: 1, fall: 1, user: 'nobody', start: 'unknown' as const }; // biome-ignore format: short
    const scripts = [script, { ...script, name: 'y', reverse: false, start: 'down' as const }];
    const track = {
      interfaces: [{ name: 'eth2', weight: -20 }],
      scripts: scripts.map(({ name }) => ({ name, weight: 5 })),
      services: [{ name: 'http', weight: 0 }],
      files: [{ path: '/run/hold', weight: -60 }],
    };
    const [setup] = resolveSetups(configuration([instance({ track })], { scripts }), 'a', HOST).instances;
    expect(setup?.track).toEqual({
      interfaces: [{ name: 'eth2', weight: -20, reverse: false }],
      scripts: [
        { name: 'x', weight: 5, reverse: true },
        { name: 'y', weight: 5, reverse: false, start: 'down' },
      ],
      services: [{ name: 'http', weight: 0, reverse: false }],
      files: [{ name: '/run/hold', weight: -60, reverse: false }],
    });
  });

  it('gives all members of a sync group the same trackers and preemption settings', () => {
    const track = { interfaces: [], scripts: [{ name: 'x', weight: -30 }], services: [], files: [] };
    const inside = instance({ name: 'inside', vrid: 52, vips: [vip('10.9.1.100')] });
    const group = { name: 'g', members: ['public', 'inside'], notify: inside.notify, alert: false };
    const config = configuration([instance({ track, preempt: true, preemptDelayMs: 5000 }), inside], {
      syncGroups: [group],
    });
    for (const setup of resolveSetups(config, 'a', HOST).instances)
      expect(setup).toMatchObject({
        preempt: true,
        preemptDelayMs: 5000,
        track: { scripts: [{ name: 'x', weight: -30, reverse: false }] },
      });
  });

  it('waits for health check results only if there are services', () => {
    const bare = resolveSetups(configuration([instance()]), 'a', HOST).instances[0];
    expect(bare?.startAfter.verdicts).toBe(false);
    const service = resolveSetups(configuration([instance()], { services: [{} as never] }), 'a', HOST).instances[0];
    expect(service?.startAfter.verdicts).toBe(true);
  });
});
