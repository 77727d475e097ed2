/** Tests the warnings about other software that manages addresses or has created IPVS services. */

import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { ConflictFacts } from '../../../../src/controller/host/facts/conflicting-services.ts';
import {
  listConflictWarnings,
  listMissingRipWarnings,
} from '../../../../src/controller/host/operations/conflict-warnings.ts';
import { checkPreconditions } from '../../../../src/controller/host/operations/preconditions.ts';
import { buildHostQuery } from '../../../../src/controller/host/operations/required-host-facts.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { agentState } from '../facts/agent-state-fixture.ts';
import { convergedFacts, freshFacts, runningAgent } from './host-facts-fixture.ts';

const [lb1, , web1] = buildDesiredHosts(loadExampleTopology('dr'));
const NONE: ConflictFacts = { networkd: {}, networkManager: [], dhcpcd: false, kubeProxy: false, services: [] };
const active = { active: true, enabled: true, stale: false };
const fresh = (rivals: Partial<ConflictFacts>, units = {}) => freshFacts({ rivals: { ...NONE, ...rivals }, units });

describe('conflict warnings', () => {
  it('reports nothing on a dedicated director or on any realserver', () => {
    expect(messagesOf(listConflictWarnings(lb1!, fresh({})))).toEqual([]);
    expect(messagesOf(listConflictWarnings(web1!, fresh({ dhcpcd: true })))).toEqual([]);
    expect(messagesOf(listConflictWarnings(lb1!, freshFacts()))).toEqual([]);
    const stopped = { networkd: { eth1: '/etc/systemd/network/eth1.network' }, networkManager: ['eth1'] };
    expect(messagesOf(listConflictWarnings(lb1!, fresh(stopped)))).toEqual([]);
  });

  it.each<[string, Partial<ConflictFacts>, Readonly<Record<string, typeof active>>, string]>([
    [
      'systemd-networkd',
      { networkd: { eth1: '/etc/systemd/network/eth1.network' } },
      { 'systemd-networkd.service': active },
      'systemd-networkd removes the VIPs from eth1 whenever it reconfigures the interface. The agent restores them within 100 ms. To prevent this, set KeepConfiguration=yes in the [Network] section of /etc/systemd/network/eth1.network.d/keep.conf.',
    ],
    [
      'NetworkManager',
      { networkManager: ['eth1'] },
      { 'NetworkManager.service': active },
      'NetworkManager removes the VIPs from eth1 whenever',
    ],
    ['dhcpcd', { dhcpcd: true }, {}, 'dhcpcd is running'],
    ['kube-proxy', { kubeProxy: true }, {}, 'ipvs.excludeCIDRs in its configuration covers 10.77.1.100/32'],
    ['a cloud agent', {}, { 'google-guest-agent.service': active }, 'google-guest-agent.service is running and may'],
    [
      'other IPVS services',
      { services: ['tcp 10.77.1.100:80', 'tcp 10.9.9.9:99', 'fwm 6', 'udp [2001:db8::1]:53', 'tcp 10.9.9.9:98'] },
      {},
      'IPVS has services that are not in the topology (tcp 10.9.9.9:99, fwm 6, udp [2001:db8::1]:53 and 1 more). lvsctl does not change them',
    ],
  ])('warns about %s', (_who, rivals, units, expectedText) => {
    const warnings = messagesOf(listConflictWarnings(lb1!, fresh(rivals, units)));
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toContain(expectedText);
  });

  it('advises a failover, because an interface that NetworkManager ignores has no address after a reboot', () => {
    const [warning] = messagesOf(
      listConflictWarnings(lb1!, fresh({ networkManager: ['eth1'] }, { 'NetworkManager.service': active })),
    );
    expect(warning).toContain('lvsctl failover');
    expect(warning).not.toContain('unmanaged');
  });

  it('warns about a realserver that does not have its RIP', () => {
    const facts = freshFacts();
    const warn = (address: string) =>
      messagesOf(
        listMissingRipWarnings(web1!, {
          ...facts,
          network: { ...facts.network, addresses: [{ device: 'eth1', address }] },
        }),
      );
    expect(warn('10.77.1.21')).toEqual([]);
    expect(warn('10.77.1.23')).toEqual([expect.stringContaining('does not have the address 10.77.1.21')]);
  });

  it('treats services with a reserved fwmark as belonging to a stopped agent', () => {
    expect(
      messagesOf(listConflictWarnings(lb1!, fresh({ services: [`fwm ${0x4c56_0000}`, `fwm ${0x4c56_ffff}`] }))),
    ).toEqual([]);
    const beyond = fresh({ services: [`fwm ${0x4c57_0000}`] });
    expect(messagesOf(listConflictWarnings(lb1!, beyond))[0]).toContain(`(fwm ${0x4c57_0000})`);
  });

  it("uses the running agent's state to identify foreign services", () => {
    const service = {
      protocol: 'tcp' as const,
      address: '10.9.9.9',
      port: 99,
      mark: null,
      scheduler: 'rr',
      flags: [],
      persistenceMs: 0,
      destinations: [],
    };
    const services = [
      { ...service, name: null },
      { ...service, name: 'http', port: 80 },
      { ...service, name: null, port: 98 },
    ];
    const leaving = ['10.77.1.21:98 of tcp 10.9.9.9:98'];
    const state = agentState({ ipvs: { inSync: true, error: null, leaving, services } });
    const facts = { ...convergedFacts(lb1!), agent: runningAgent({ state }), rivals: NONE };
    expect(messagesOf(listConflictWarnings(lb1!, facts))).toEqual([expect.stringContaining('(tcp 10.9.9.9:99)')]);
  });

  it('rejects a director that runs keepalived or ldirectord', () => {
    for (const [name, remedy] of [
      ['keepalived', 'lvsctl migrate lb1'],
      ['ldirectord', 'systemctl disable --now ldirectord'],
    ]) {
      const problems = messagesOf(checkPreconditions(lb1!, fresh({}, { [`${name}.service`]: active }), 'check'));
      expect(problems).toContainEqual(expect.stringContaining(remedy!));
    }
    expect(buildHostQuery(lb1!, null).units.map(({ name }) => name)).toContain('ldirectord.service');
  });
});
