import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { OperationContext } from '../../../../src/controller/host/operations/host-operation-interface.ts';
import { setSysctls } from '../../../../src/controller/host/operations/sysctls.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { describeTraffic } from '../../../../src/model/firewall/rule-text.ts';
import { findTraffic, listAcceptCommands } from '../operations/firewall/assess.ts';
import { freshFacts } from '../operations/host-facts-fixture.ts';

function lb1(service: string, instance = '', director = '') {
  const text = `
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 }${director} }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }
realservers:
  near: { rip: 10.77.1.21, gateway: 10.77.2.1 }
  back: { rip: 10.77.2.22, gateway: 10.77.2.1 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], extra_vips: [{ address: 10.77.2.1, interface: eth2 }], prefer: [lb1, lb2]${instance} }
services:
  a: { listen: 10.77.1.100:80, scheduler: wrr, ${service} }
`;
  const loaded = loadTopology(text, 'topology.yaml');
  if ('problems' in loaded) throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return buildDesiredHosts(loaded.config).find(({ host }) => host === 'lb1')!;
}

const settings = (...args: Parameters<typeof lb1>) =>
  Object.entries(lb1(...args).sysctls).flatMap(([key, value]) =>
    /accept_local|rp_filter/.test(key) ? [`${key.replace('net.ipv4.conf.', '')}=${value}`] : [],
  );
const VIA = 'checks: [{ tcp: true, via: vip }]';

describe('director settings for in-path probes', () => {
  it('sets accept_local on the probe interface, and loose rp_filter if the VIP is on another interface', () => {
    expect(settings(`mode: dr, ${VIA}`)).toEqual(['eth1.accept_local=1', 'eth2.accept_local=1', 'eth2.rp_filter=2']);
    expect(settings(`mode: tun, realservers: [near], ${VIA}`)).toEqual(['eth1.accept_local=1']);
    expect(settings(`mode: dr, realservers: [near], ${VIA}`, ', virtual_mac: { enabled: true }')).toContain(
      'eth1.rp_filter=2',
    );
  });

  it('sets no sysctls for NAT or without in-path checks', () => {
    expect(settings(`mode: nat, ${VIA}`)).toEqual([]);
    expect(settings('mode: dr, checks: [{ tcp: true }]')).toEqual([]);
  });

  it('lets sysctls in the topology take precedence', () => {
    expect(
      settings(`mode: dr, realservers: [near], ${VIA}`, '', ', sysctl: { net.ipv4.conf.eth1.accept_local: 0 }'),
    ).toEqual(['eth1.accept_local=0']);
  });

  it('explains the side effect of accept_local in the plan', () => {
    const facts = freshFacts({ sysctls: { 'net.ipv4.conf.eth1.accept_local': '0' } });
    const result = setSysctls.decide(lb1(`mode: dr, realservers: [near], ${VIA}`), facts, {} as OperationContext);
    expect('changes' in result && result.changes).toEqual([
      {
        code: 'sysctl',
        sign: '~',
        what: 'sysctl net.ipv4.conf.eth1.accept_local = 1',
        shortWhy: 'currently 0',
        why: 'currently 0; replies to checks with via: vip come from the VIP, so eth1 must accept packets with a local source address',
      },
    ]);
  });

  it('loads the rr scheduler in addition to those of the topology', () => {
    const names = (service: string) => lb1(service).modules.map(({ name }) => name);
    expect(names(`mode: dr, ${VIA}`)).toEqual(expect.arrayContaining(['ip_vs_rr', 'ip_vs_wrr']));
    expect(names('mode: dr')).not.toContain('ip_vs_rr');
  });

  it('requires the firewall to accept probe replies', () => {
    const filter = {
      hook: 'input' as const,
      families: [4] as const,
      program: 'nft',
      table: 'inet filter',
      base: 'input',
      drops: true,
      chains: {
        input: [
          { conditions: [{ field: 'state', values: ['established', 'related'] }], verdict: 'accept' as const },
          { conditions: [{ field: 'destinationPort', values: [[80, 80]] }], verdict: 'accept' as const },
        ],
      },
    };
    const { inbound } = lb1(`mode: dr, ${VIA}`);
    const replies = inbound.filter(({ purpose }) => purpose.startsWith('replies to checks'));
    const blocked = findTraffic('blocked', filter, replies);
    expect(blocked.map(({ traffic }) => describeTraffic(traffic))).toEqual([
      'tcp port 61000–65535 (replies to checks with via: vip)',
    ]);
    expect(listAcceptCommands(filter, replies)).toEqual([
      'nft insert rule inet filter input tcp dport 61000-65535 accept',
    ]);
    expect(listAcceptCommands({ ...filter, program: 'iptables', base: 'INPUT' }, replies)).toEqual([
      'iptables -I INPUT -p tcp --dport 61000:65535 -j ACCEPT',
    ]);
  });
});
