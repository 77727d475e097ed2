import { beforeAll, describe, expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

describe('links and addresses', () => {
  let result: Record<string, unknown>;
  beforeAll(async () => {
    result = await runInNamespace('addresses-program.ts');
  });

  it('lists a link with its MAC and state', () => {
    expect(result['link']).toMatchObject({
      name: 'v0',
      up: true,
      running: true,
      carrier: true,
      mac: '02:00:00:00:00:01',
      mtu: 1500,
    });
    expect(result['mac']).toEqual([2, 0, 0, 0, 0, 1]);
    expect(result['noMac']).toBe(true);
  });

  it('adds an address with label, broadcast and lifetime, as ip(8) shows it', () => {
    expect(result['added']).toBeNull();
    expect(result['first']).toMatchObject({
      address: '10.1.1.100',
      prefixLength: 32,
      scope: 'global',
      label: 'v0:vip',
      broadcast: '10.1.1.255',
      validSeconds: 2,
    });
    expect(result['shownByIp']).toMatch(/inet 10\.1\.1\.100\/32 brd 10\.1\.1\.255 scope global dynamic v0:vip/);
  });

  it('reports an address timestamp within a second of the system clock', () => {
    expect(Math.abs(result['stampAgeMs'] as number)).toBeLessThan(1000);
  });

  it('keeps an address while it is refreshed, preserves its creation time, and loses it after its lifetime', () => {
    expect(result['kept']).toBe(true);
    expect(result['renewedMs']).toBeGreaterThan(3000);
    expect(result['createdUnchanged']).toBe(true);
    expect(result['livedAfterLastRefreshMs']).toBeGreaterThan(1000);
    expect(result['livedAfterLastRefreshMs']).toBeLessThan(5000);
  });

  it('adds a permanent IPv6 address that is usable immediately, and removes it idempotently', () => {
    expect(result['v6']).toEqual([
      null,
      expect.objectContaining({ address: '2001:db8::100', tentative: false, validSeconds: null }),
    ]);
    expect(result['removed']).toEqual([null, true]);
    expect(result['removedAgain']).toBeNull();
  });

  it('finds the local route and interface of an IPv6 address once it is usable', () => {
    const { index } = result['link'] as { index: number };
    expect(result['localRoutes']).toContainEqual({ address: '2001:db8::100', ifindex: index });
  });

  it('stops waiting for an address that stays tentative', () => {
    expect(result['stillTentative']).toMatchObject({ tentative: true });
  });

  it('reports why the kernel rejected an address', () => {
    expect(result['noInterface']).toBe('cannot add address 10.1.1.100/32 dev nope: no such interface (ENODEV)');
    expect(result['badPrefix']).toMatch(/^cannot add address 10\.1\.1\.100\/33 dev v0: .*EINVAL/);
  });

  it('reports every link and address change', () => {
    expect(result['events']).toEqual(
      expect.arrayContaining([
        'link new v0 running',
        'address new 10.1.1.100/32',
        'address deleted 10.1.1.100/32',
        'address new 2001:db8::100/128',
        'address deleted 2001:db8::100/128',
        'link deleted v0 down',
      ]),
    );
    expect(result['events']).not.toContain('lost');
  });

  it('reads the IPVS table, or explains how to load ip_vs', () => {
    expect([
      'loaded',
      'IpvsNotLoadedError: cannot read IPVS table: ip_vs is not loaded; run: modprobe ip_vs',
    ]).toContain(result['ipvs']);
  });

  it('sets marks in its own nftables table, replaces that table as a whole, and leaves other tables alone', () => {
    expect(result['firewall']).toMatchObject({
      before: [],
      applied: [null, null],
      read: [
        { address: '10.0.0.1', protocol: 'tcp', port: 80, mark: 5 },
        { address: '10.0.0.1', protocol: 'tcp', port: 80, mark: 0x4c56_ffff, midstream: true },
        { address: '10.0.0.2', protocol: 'tcp', port: 0, mark: 0x4c56_ffff, midstream: true },
        { address: '2001:db8::1', protocol: 'udp', port: 0, mark: 0x4c56_0001 },
      ],
      holds: true,
      listing: expect.stringContaining('ip daddr 10.0.0.1 tcp dport 80 meta mark set 0x00000005'),
    });
    expect(result['firstDeletion']).toBe('flush');
    expect(result['matchesAfterEdit']).toBe(false);
    expect(result['repaired']).toEqual([null, true]);
    expect(result['emptied']).toEqual([null, 'table inet other']);
  });
});

describe('netlink socket overflow', () => {
  it('reports the loss, allows a full reread, and delivers later events', async () => {
    expect(await runInNamespace('flood-program.ts')).toEqual({
      lost: 1,
      hasMissedSome: true,
      mtu: 1399,
    });
  });
});

describe('VRRP sockets between two namespaces', () => {
  let result: Record<string, unknown>;
  beforeAll(async () => {
    result = await runInNamespace('vrrp-program.ts');
  });

  it.each([
    ['multicast', '10.1.1.1', '224.0.0.18'],
    ['unicast', '10.1.1.1', '10.1.1.2'],
    ['multicast6', 'fd00::1', 'ff02::12'],
    ['unicast6', 'fd00::1', 'fd00::2'],
  ])('%s: payload, source, destination and TTL 255 arrive', (name, source, destination) => {
    const packet = result[name] as { payload: number[]; ifindex: number };
    expect(packet).toMatchObject({ source, destination, ttl: 255 });
    expect(packet.payload.slice(0, 6)).toEqual([0x31, packet.payload[1], 100, 0, 0, 100]);
    expect(packet.ifindex).toBeGreaterThan(0);
  });

  it('receives neither its own packets nor those of a group that it did not join', () => {
    expect(result['ownPacketsReceived']).toBe(0);
    expect(result['unicastReceivedMulticast']).toBe(false);
  });

  it('opens when the interface appears, survives link down, and reopens when the interface is recreated', () => {
    expect(result['beforeInterface']).toMatch(/^cannot send VRRP packet to 224\.0\.0\.18 dev eth1: ENODEV/);
    expect(result['errorsBefore']).toContain('cannot open VRRP socket dev eth1: no such interface (ENODEV)');
    expect(['ENETDOWN', 'ENETUNREACH']).toContain(result['whileDown']);
    expect(result['afterUp']).toMatchObject({ ttl: 255 });
    expect(result['recreated']).toMatchObject({ ttl: 255 });
  });

  it('sends a frame that moves an address to another MAC', () => {
    expect(result['neighbour']).toMatch(/lladdr 02:00:00:00:00:01/);
    expect(result['noInterface']).toBe('cannot send frame dev nope: no such interface (ENODEV)');
  });
});
