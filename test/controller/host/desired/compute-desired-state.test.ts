import { describe, expect, it } from 'vitest';
import { buildManagedFiles } from '../../../../src/controller/host/desired/build-managed-files.ts';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { type DesiredHost, EMPTY_REALSERVER_NETWORK } from '../../../../src/controller/host/desired/desired-host.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { loadExampleTopology } from './example-topologies.ts';

function host(name: string, config: Config): DesiredHost {
  return buildDesiredHosts(config).find((desired) => desired.host === name)!;
}

const ARP = {
  'net.ipv4.conf.all.arp_ignore': '1',
  'net.ipv4.conf.all.arp_announce': '2',
  'net.ipv4.conf.lo.arp_ignore': '1',
  'net.ipv4.conf.lo.arp_announce': '2',
};

describe('desired host state', () => {
  it('puts a DR VIP on lo as a /32, with ARP suppression only', () => {
    const web1 = host('web1', loadExampleTopology('dr'));
    expect(web1.placed).toEqual({
      vips: [{ device: 'lo', address: '10.77.1.100', prefixLength: 32 }],
      tunnel: false,
      tunnel6: false,
      guePorts: [],
      gre: null,
      returnRoute: null,
    });
    expect(web1.sysctls).toEqual(ARP);
    expect(web1.modules).toEqual([]);
    expect(web1.director).toBeNull();
  });

  it('puts a TUN VIP on tunl0, with loose reverse-path filtering on that device only', () => {
    const web1 = host('web1', loadExampleTopology('tun'));
    expect(web1.placed.vips).toEqual([{ device: 'tunl0', address: '10.77.1.102', prefixLength: 32 }]);
    expect(web1.placed.tunnel).toBe(true);
    expect(web1.sysctls).toEqual({ ...ARP, 'net.ipv4.conf.tunl0.rp_filter': '2' });
    expect(web1.modules).toEqual([{ name: 'ipip', required: true }]);
    expect(web1.inbound).toContainEqual(
      expect.objectContaining({ family: 4, protocol: 'ipip', port: null, purpose: 'service web' }),
    );
  });

  it('uses ip6tnl0 for IPv6 tunnels and puts the VIP on lo', () => {
    const config = loadExampleTopology('ipv6');
    const tunnelled = {
      ...config,
      services: config.services.map((service) =>
        service.mode === 'dr' ? { ...service, mode: 'tun' as const } : service,
      ),
    };
    const web1 = host('web1', tunnelled);
    expect(web1.placed.vips).toEqual([{ device: 'lo', address: 'fd77:1::100', prefixLength: 128 }]);
    expect([web1.placed.tunnel, web1.placed.tunnel6]).toEqual([false, true]);
    expect([web1.sysctls, web1.modules]).toEqual([{}, [{ name: 'ip6_tunnel', required: true }]]);
    expect(web1.inbound).toContainEqual(
      expect.objectContaining({ family: 6, protocol: 'ipv6', port: null, purpose: 'service http' }),
    );
    expect(host('lb1', tunnelled).onLink).toEqual([]);
  });

  it('gives a NAT realserver a return route that exempts director addresses, and no VIP', () => {
    const web2 = host('web2', loadExampleTopology('nat'));
    expect(web2.placed).toEqual({
      vips: [],
      tunnel: false,
      tunnel6: false,
      guePorts: [],
      gre: null,
      returnRoute: {
        rip: '10.77.2.22',
        via: '10.77.2.1',
        direct: ['10.77.1.11', '10.77.1.12', '10.77.2.11', '10.77.2.12', '10.77.2.21'],
        ports: ['tcp/80'],
      },
    });
    expect(web2.sysctls).toEqual({ 'net.ipv4.tcp_mtu_probing': '1' });
    expect(web2.inbound).toMatchObject([
      { family: 4, protocol: 'tcp', port: 80, purpose: 'service web' },
      { protocol: 'icmp', port: 3 },
    ]);
  });

  it('puts a VIP shared by a DR and a TUN service on tunl0', () => {
    const [dr, tun] = [loadExampleTopology('dr'), loadExampleTopology('tun')];
    const shared = {
      ...dr,
      services: [...dr.services, ...tun.services.map((service) => ({ ...service, listen: dr.services[0]!.listen }))],
    };
    expect(host('web1', shared).placed.vips).toEqual([{ device: 'tunl0', address: '10.77.1.100', prefixLength: 32 }]);
  });

  it('configures nothing on a realserver that no service uses', () => {
    const config = loadExampleTopology('dr');
    const services = config.services.map((service) => ({
      ...service,
      realservers: service.realservers.filter(({ name }) => name !== 'web2'),
    }));
    const web2 = host('web2', { ...config, services });
    expect(web2.placed).toEqual(EMPTY_REALSERVER_NETWORK);
    expect(web2.sysctls).toEqual({});
  });

  it('gives a director its modules, disables redirects, and enables forwarding only for NAT', () => {
    const dr = host('lb1', loadExampleTopology('dr'));
    expect(dr.modules).toEqual([
      ...['ip_vs', 'ip_vs_wrr'].map((name) => ({ name, required: true })),
      // The agent marks packets and blocks clients with iptables if nf_tables cannot.
      ...['iptable_mangle', 'xt_mark'].map((name) => ({ name, required: false })),
    ]);
    for (const name of ['nat', 'one-director'])
      expect(host('lb1', loadExampleTopology(name)).modules.filter(({ required }) => !required)).toEqual(
        dr.modules.slice(2),
      );
    expect(dr.sysctls).toMatchObject({
      'net.ipv4.conf.all.send_redirects': '0',
      'net.ipv4.conf.default.send_redirects': '0',
      'net.ipv4.conf.eth1.send_redirects': '0',
      'net.ipv4.conf.all.promote_secondaries': '1',
      'net.ipv4.conf.all.arp_ignore': '1',
      'net.ipv4.conf.lo.arp_ignore': '1',
      'net.ipv4.conf.all.arp_announce': '2',
      'net.ipv4.conf.lo.arp_announce': '2',
      'net.ipv4.vs.conn_reuse_mode': '3',
      'net.ipv4.vs.sync_threshold': '0 0',
      'net.ipv4.vs.sync_refresh_period': '10',
    });
    expect(dr.sysctls).not.toHaveProperty('net.ipv4.ip_forward');
    expect(Object.entries(host('lb1', loadExampleTopology('nat')).sysctls)[0]).toEqual(['net.ipv4.ip_forward', '1']);
  });

  it('configures IPv6 VIPs, return routes, forwarding and marking modules, without ARP suppression', () => {
    const config = loadExampleTopology('ipv6');
    const web1 = host('web1', config);
    expect(web1.placed.vips).toEqual([{ device: 'lo', address: 'fd77:1::100', prefixLength: 128 }]);
    expect([web1.sysctls, web1.modules, web1.placed.returnRoute]).toEqual([{}, [], null]);
    expect(web1.inbound).toMatchObject([
      { family: 6, protocol: 'tcp', port: 80, destination: 'fd77:1::21' },
      { family: 6, protocol: 'tcp', port: 80, destination: 'fd77:1::100' },
      { protocol: 'icmpv6', port: 2, destination: 'fd77:1::21' },
      { protocol: 'icmpv6', port: 2, destination: 'fd77:1::100' },
    ]);
    expect(host('web3', config).placed.returnRoute).toEqual({
      rip: 'fd77:2::23',
      via: 'fd77:2::1',
      direct: ['fd77:1::11', 'fd77:1::12', 'fd77:2::11', 'fd77:2::12'],
      ports: ['tcp/80'],
    });
    const lb1 = host('lb1', config);
    expect(Object.entries(lb1.sysctls)[0]).toEqual(['net.ipv6.conf.all.forwarding', '1']);
    expect(lb1.sysctls).not.toHaveProperty('net.ipv4.ip_forward');
    expect(lb1.modules.filter(({ required }) => !required).map(({ name }) => name)).toEqual([
      'ip6table_mangle',
      'xt_mark',
    ]);
    expect(lb1.onLink).toEqual(['fd77:1::21', 'fd77:1::22']);
    expect(lb1.director?.listeners).toEqual(['tcp [fd77:1::100]:80', 'tcp [fd77:1::101]:8080']);
    expect(lb1.inbound).toMatchObject([
      { family: 6, protocol: 'vrrp', source: 'fd77:1::12', interface: 'eth1' },
      { family: 6, protocol: 'vrrp', source: 'fd77:2::12', interface: 'eth2' },
      { family: 6, protocol: 'icmpv6', port: 135, purpose: 'IPv6 neighbour discovery' },
      { family: 6, protocol: 'icmpv6', port: 136, purpose: 'IPv6 neighbour discovery' },
      { family: 6, protocol: 'tcp', port: 80, halfSeen: true, purpose: 'service http' },
      { family: 6, protocol: 'tcp', port: 8080, halfSeen: true, purpose: 'service app' },
      {
        family: 6,
        protocol: 'tcp',
        port: 80,
        halfSeen: true,
        purpose: 'replies of service app',
        forwarded: { from: 'fd77:2::23', interfaces: ['eth1', 'eth2'] },
      },
      { family: 6, protocol: 'udp', port: 8848, purpose: 'connection sync' },
      { family: 6, protocol: 'udp', port: 8112, purpose: 'peer sync' },
      { family: 6, protocol: 'tcp', port: 8112, source: 'fd77:1::12', isResync: true },
      { protocol: 'icmpv6', port: 2, halfSeen: true, destination: 'fd77:1::100' },
      { protocol: 'icmpv6', port: 2, halfSeen: true, destination: 'fd77:1::101' },
    ]);
  });

  it('gives a dual-stack realserver VIPs and tunnels for both families', () => {
    const text = `cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "2001:db8::1"] }, vips: [10.0.0.9, "2001:db8::9"] } }
realservers: { web1: { rip: [10.0.0.2, "2001:db8::2"], gateway: "2001:db8::9" } }
services:
  four: { listen: 10.0.0.9:80, mode: tun }
  six: { listen: "[2001:db8::9]:80", mode: tun }
  nat: { listen: "[2001:db8::9]:81", mode: nat }
`;
    const loaded = loadTopology(text, 't');
    if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
    expect(host('lb1', loaded.config).inbound).toContainEqual({
      family: 6,
      protocol: 'icmpv6',
      port: 135,
      purpose: 'IPv6 neighbour discovery',
    });
    const web1 = host('web1', loaded.config);
    expect(web1.placed).toEqual({
      vips: [
        { device: 'lo', address: '2001:db8::9', prefixLength: 128 },
        { device: 'tunl0', address: '10.0.0.9', prefixLength: 32 },
      ],
      tunnel: true,
      tunnel6: true,
      guePorts: [],
      gre: null,
      returnRoute: {
        rip: '2001:db8::2',
        via: '2001:db8::9',
        direct: ['2001:db8::1'],
        ports: [expect.stringMatching(/^tcp\//)],
      },
    });
    expect(web1.serves.map(({ service, rip }) => `${service} ${rip}`)).toEqual([
      'four 10.0.0.2',
      'six 2001:db8::2',
      'nat 2001:db8::2',
    ]);
    expect(loaded.config.services.map(({ realservers: [one] }) => one?.address)).toEqual([
      '10.0.0.2',
      '2001:db8::2',
      '2001:db8::2',
    ]);
  });

  it('accepts SCTP, and loads xt_sctp for an SCTP fwmark service', () => {
    const config = loadExampleTopology('fwmark');
    const listen = config.services[0]!.listen.map((listener) => ({ ...listener, protocol: 'sctp' as const }));
    const sctp = { ...config, services: config.services.map((service) => ({ ...service, listen })) };
    expect(host('lb1', sctp).modules).toContainEqual({ name: 'xt_sctp', required: false });
    expect(host('lb1', config).modules).not.toContainEqual({ name: 'xt_sctp', required: false });
    for (const name of ['lb1', 'web1'])
      expect(host(name, sctp).inbound).toContainEqual(expect.objectContaining({ protocol: 'sctp', port: 443 }));
  });

  it('suppresses ARP for VIPs on the base interface of a virtual MAC', () => {
    const config = loadExampleTopology('dr');
    const virtualMac = { enabled: true, transmitFrom: 'base' } as const;
    const lb1 = host('lb1', {
      ...config,
      instances: config.instances.map((instance) => ({ ...instance, virtualMac })),
    });
    expect(lb1.modules).toContainEqual({ name: 'macvlan', required: true });
    expect(lb1.sysctls).toMatchObject({
      'net.ipv4.conf.all.arp_filter': '0',
      'net.ipv4.conf.eth1.arp_ignore': '1',
      'net.ipv4.conf.eth1.arp_announce': '2',
    });
    expect(lb1.sysctls).not.toHaveProperty('net.ipv4.conf.eth2.arp_ignore');
    expect(lb1.director?.virtualInterfaces).toEqual(['vrrp.51']);
    expect(lb1.inbound.find(({ purpose }) => purpose === 'service http')?.interface).toBe('vrrp.51');
    expect(lb1.inbound.find(({ purpose }) => purpose === 'VRRP')).not.toHaveProperty('interface');
    expect(lb1.director?.virtualSysctls).toEqual({
      'net.ipv4.conf.vrrp/51.rp_filter': '2',
      'net.ipv4.conf.vrrp/51.arp_filter': '0',
      'net.ipv4.conf.vrrp/51.arp_ignore': '1',
      'net.ipv6.conf.vrrp/51.accept_ra': '0',
      'net.ipv6.conf.vrrp/51.autoconf': '0',
    });
    expect(host('lb1', config).director?.virtualSysctls).toEqual({});
    expect(host('lb1', config).sysctls).not.toHaveProperty('net.ipv4.conf.eth1.arp_ignore');
  });

  it('writes virtual MAC interfaces to the sysctl and NetworkManager files, without original values', () => {
    const config = loadExampleTopology('dr');
    const virtualMac = { enabled: true, transmitFrom: 'base' } as const;
    const lb1 = host('lb1', {
      ...config,
      instances: config.instances.map((instance) => ({ ...instance, virtualMac })),
    });
    const files = buildManagedFiles(lb1, {}, { networkd: false, networkManager: true }, () => 'x');
    const text = (path: string) => files.find((file) => file.path === path)?.content;
    expect(text(MANAGED_PATHS.sysctl)).toContain('\n-net.ipv4.conf.vrrp/51.rp_filter = 2\n');
    expect(text(MANAGED_PATHS.sysctl)).not.toContain('was net.ipv4.conf.vrrp/51');
    expect(text(MANAGED_PATHS.sysctl)).toContain('was net.ipv4.conf.eth1.arp_ignore');
    expect(text(MANAGED_PATHS.networkManager)).toContain(
      'unmanaged-devices+=interface-name:tunl0;interface-name:vrrp.51\n',
    );
  });

  it('requires only DR realservers to be on-link', () => {
    expect(host('lb1', loadExampleTopology('dr')).onLink).toEqual(['10.77.1.21', '10.77.1.22']);
    expect(host('lb1', loadExampleTopology('nat')).onLink).toEqual([]);
    expect(host('lb1', loadExampleTopology('tun')).onLink).toEqual([]);
  });

  it('lists VRRP, services, connection sync and peer sync as inbound traffic', () => {
    expect(host('lb1', loadExampleTopology('dr')).inbound).toMatchObject([
      { family: 4, protocol: 'vrrp', port: null, purpose: 'VRRP' },
      { family: 4, protocol: 'tcp', port: 80, halfSeen: true, purpose: 'service http' },
      { family: 4, protocol: 'udp', port: 8848, purpose: 'connection sync' },
      { family: 4, protocol: 'udp', port: 8112, purpose: 'peer sync' },
      { family: 4, protocol: 'tcp', port: 8112, source: '10.77.1.12', isResync: true },
      { family: 4, protocol: 'udp', port: 8848, source: '10.77.1.11', isResync: true },
      { family: 4, protocol: 'icmp', port: 3, halfSeen: true, destination: '10.77.1.100' },
    ]);
  });

  it('lists replies from NAT realservers as forwarded traffic', () => {
    const { inbound } = host('lb1', loadExampleTopology('one-director'));
    expect(inbound.filter(({ forwarded }) => forwarded === undefined).map(({ protocol }) => protocol)).toEqual([
      'tcp',
      'icmp',
    ]);
    const forwarded = inbound.flatMap((item) =>
      item.forwarded ? [`${item.forwarded.from} ${item.protocol} ${item.port}`] : [],
    );
    expect(forwarded).toEqual(['10.77.2.21 tcp 80', '10.77.2.22 tcp 80']);
  });

  it('lists neighbour discovery for IPv6 VIPs, and VRRP for both families', () => {
    const dr = loadExampleTopology('dr');
    const [four] = dr.instances;
    const six = { ...four!, name: 'six', family: 6 as const };
    expect(host('lb1', { ...dr, services: [], instances: [four!, six] }).inbound).toMatchObject([
      { family: 4, protocol: 'vrrp', port: null, purpose: 'VRRP' },
      { family: 6, protocol: 'vrrp', port: null, purpose: 'VRRP' },
      { family: 6, protocol: 'icmpv6', port: 135, purpose: 'IPv6 neighbour discovery' },
      { family: 6, protocol: 'icmpv6', port: 136, purpose: 'IPv6 neighbour discovery' },
      { family: 4, protocol: 'udp', port: 8112, purpose: 'peer sync' },
    ]);
  });

  it('needs no IPVS in a topology without services', () => {
    const lb1 = host('lb1', loadExampleTopology('vrrp-only'));
    expect(lb1.modules).toEqual([]);
    expect(Object.keys(lb1.sysctls).filter((key) => key.includes('.vs.'))).toEqual([]);
    expect(lb1.director?.usesIpvs).toBe(false);
  });

  it('merges a director and a realserver with the same name, and puts the VIP on its lo', () => {
    const config = loadExampleTopology('dr');
    const both = host('web1', {
      ...config,
      directors: [...config.directors, { ...config.directors[0]!, name: 'web1' }],
    });
    expect(both.director).not.toBeNull();
    expect(both.placed.vips).toEqual([{ device: 'lo', address: '10.77.1.100', prefixLength: 32 }]);
  });

  it.each(['dr', 'dual-master', 'fwmark', 'nat', 'one-director', 'tun', 'vrrp-only'])(
    'lists every host of %s once, directors first',
    (name) => {
      const config = loadExampleTopology(name);
      const hosts = buildDesiredHosts(config).map((desired) => desired.host);
      expect(hosts).toEqual([...config.directors, ...config.realservers].map((item) => item.name));
    },
  );
});
