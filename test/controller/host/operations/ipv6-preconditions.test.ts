import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { findIpv6Problems } from '../../../../src/controller/host/operations/ipv6-preconditions.ts';
import { buildHostQuery } from '../../../../src/controller/host/operations/required-host-facts.ts';
import { FORWARDING_SYSCTLS } from '../../../../src/model/firewall/director-faults.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { address, freshFacts } from './host-facts-fixture.ts';

const all = buildDesiredHosts(loadExampleTopology('ipv6'));
const [lb1, web1, web3] = ['lb1', 'web1', 'web3'].map((name) => all.find(({ host }) => host === name)!);
const ON_LO = 'net.ipv6.conf.lo.disable_ipv6';

describe('IPv6 preconditions', () => {
  it('queries IPv6 facts only on hosts that need them', () => {
    expect(buildHostQuery(web1!, null).sysctls).toContain(ON_LO);
    expect(buildHostQuery(web3!, null)).toMatchObject({ ipv6: true });
    expect(buildHostQuery(web3!, null).sysctls).not.toContain(ON_LO);
    expect(buildHostQuery(lb1!, null).sysctls).toContain('net.ipv6.conf.eth2.accept_ra');
    expect(buildHostQuery(lb1!, null).destinations).toContain('2000::');
    for (const desired of buildDesiredHosts(loadExampleTopology('nat'))) {
      const { sysctls, destinations, ipv6 } = buildHostQuery(desired, null);
      const queried = sysctls.filter((key) => key.includes('ipv6') && key !== FORWARDING_SYSCTLS[6]); // The forwarding sysctl is always read, because it may need to be restored.
      expect([...queried, ...destinations]).toEqual([]);
      // A return route of either family needs the second part of the network facts.
      expect(ipv6).toEqual(desired.placed.returnRoute ? true : { ifFileExists: '/usr/local/lib/lvsctl/realserver' });
    }
  });

  it('requires IPv6 to be enabled on lo for an IPv6 VIP', () => {
    expect(messagesOf(findIpv6Problems(web1!, freshFacts({ sysctls: { [ON_LO]: '0' } })))).toEqual([]);
    expect(messagesOf(findIpv6Problems(web1!, freshFacts({ sysctls: { [ON_LO]: '1' } })))).toEqual([
      'cannot add VIP fd77:1::100: IPv6 is disabled on lo. Set net.ipv6.conf.lo.disable_ipv6 to 0 with sysctl -w, and in the file under /etc/sysctl.d that disables IPv6 at boot.',
    ]);
    expect(messagesOf(findIpv6Problems(web1!, freshFacts()))).toEqual([
      'cannot add VIP fd77:1::100: IPv6 is not available in the kernel. Boot without ipv6.disable=1, and let the ipv6 module load at boot.',
    ]);
    expect(messagesOf(findIpv6Problems(web3!, freshFacts()))).toEqual([]);
  });

  it('rejects a default route that would be lost when forwarding is enabled', () => {
    const facts = (change: Partial<HostFacts>, advertised = true): HostFacts => {
      const route = { device: 'eth1', via: address('fe80::1'), ...(advertised ? { advertised: true as const } : {}) };
      const { network } = freshFacts();
      const sysctls = { 'net.ipv6.conf.all.forwarding': '0', 'net.ipv6.conf.eth1.accept_ra': '1' };
      return freshFacts({ sysctls, network: { ...network, ways: { [address('2000::')]: route } }, ...change });
    };
    expect(messagesOf(findIpv6Problems(lb1!, facts({})))).toEqual([
      'NAT requires IPv6 forwarding, which would remove the default route on eth1 because it comes from router advertisements. Set `sysctl: { net.ipv6.conf.eth1.accept_ra: 2 }` for this director, or add a static route to its network configuration.',
    ]);
    expect(messagesOf(findIpv6Problems(lb1!, facts({}, false)))).toEqual([]);
    // No problem if forwarding is already on, the kernel does not handle the advertisements, or the topology sets
    // accept_ra=2.
    expect(messagesOf(findIpv6Problems(lb1!, facts({ sysctls: { 'net.ipv6.conf.all.forwarding': '1' } })))).toEqual([]);
    expect(messagesOf(findIpv6Problems(lb1!, facts({ sysctls: { 'net.ipv6.conf.eth1.accept_ra': '0' } })))).toEqual([]);
    const overridden = { ...lb1!, sysctls: { ...lb1!.sysctls, 'net.ipv6.conf.eth1.accept_ra': '2' } };
    expect(messagesOf(findIpv6Problems(overridden, facts({})))).toEqual([]);
  });
});
