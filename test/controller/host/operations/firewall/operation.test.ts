/** Tests which rules `firewall: manage` adds, keeps and removes, and which commands it runs. */

import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../../src/controller/host/desired/compute-desired-state.ts';
import type { DesiredHost } from '../../../../../src/controller/host/desired/desired-host.ts';
import { renderFirewallScript } from '../../../../../src/controller/host/desired/firewall-script.ts';
import { MANAGED_PATHS, RECORD_MARK } from '../../../../../src/controller/host/desired/managed-file.ts';
import type { HostFacts } from '../../../../../src/controller/host/facts/host-facts.ts';
import { parseFirewallRecords } from '../../../../../src/controller/host/facts/parse-applied-settings.ts';
import { listAcceptRules } from '../../../../../src/controller/host/operations/firewall/accept-rules.ts';
import {
  listFirewallProblems,
  listFirewallWarnings,
} from '../../../../../src/controller/host/operations/firewall/messages.ts';
import { firewallOperation } from '../../../../../src/controller/host/operations/firewall/operation.ts';
import { managedFilesOperation } from '../../../../../src/controller/host/operations/managed-files.ts';
import { checkPreconditions } from '../../../../../src/controller/host/operations/preconditions.ts';
import { buildAddOnlyState } from '../../../../../src/controller/host/operations/realserver-update-phases.ts';
import { renderForDisplay } from '../../../../../src/controller/transport/shell/render-command.ts';
import { parseIptablesFilter } from '../../../../../src/model/firewall/iptables-rules.ts';
import { messagesOf } from '../../../../finding-messages.ts';
import { loadExampleTopology } from '../../desired/example-topologies.ts';
import { CONTEXT, freshFacts } from '../host-facts-fixture.ts';

const lb1: DesiredHost = { ...buildDesiredHosts(loadExampleTopology('dr'))[0]!, opens: true };
/** The host's own rules, which accept peer sync from one subnet. */
const OWN = ['-P INPUT DROP', '-A INPUT -s 10.77.1.0/24 -p udp -m udp --dport 8112 -j ACCEPT'];
const firewallWith = (...rules: readonly string[]): HostFacts['firewall'] => ({
  filters: [parseIptablesFilter('iptables', [...OWN, ...rules])!],
  unreadable: [],
});
const unit = { active: true, enabled: true, stale: false };

/** Returns the host's facts after the firewall script has run. */
function factsAfterScript(desired: DesiredHost, before: HostFacts): HostFacts {
  const openings = listAcceptRules(desired, before);
  const rules = openings.map(({ rule }) => `-A lvsctl-INPUT ${rule}`);
  return freshFacts({
    opened: openings,
    firewall: firewallWith('-N lvsctl-INPUT', '-A INPUT -j lvsctl-INPUT', ...rules),
    units: { 'lvs-firewall.service': unit },
  });
}

function planFirewall(desired: DesiredHost, facts: HostFacts): { changes: string[]; commands: string[] } | string {
  const result = firewallOperation.decide(desired, facts, CONTEXT);
  if ('nothing' in result) return result.nothing;
  return {
    changes: result.changes.map(({ sign, what, why }) => `${sign} ${what} (${why})`),
    commands: result.commands.map(renderForDisplay),
  };
}

it('only warns if a firewall blocks nothing but the resync', () => {
  const open = ['-p 112', '-p icmp', '-p tcp -m tcp --dport 80', '-s 10.77.1.12/32 -p udp -m udp --dport 8848'];
  const facts = freshFacts({ firewall: firewallWith(...open.map((rule) => `-A INPUT ${rule} -j ACCEPT`)) });
  const checked = { ...lb1, opens: false };
  expect(messagesOf(listFirewallProblems(checked, facts))).toEqual([]);
  expect(messagesOf(listFirewallWarnings(checked, facts))).toEqual([
    expect.stringMatching(/8112.*8848.*does not learn the idle/),
  ]);
});

it('warns of a port that only a health check uses, and opens it only for the directors', () => {
  const desired = buildDesiredHosts(loadExampleTopology('postgres')).find(({ director }) => director === null)!;
  const facts = freshFacts({
    firewall: firewallWith('-A INPUT -p icmp -j ACCEPT', '-A INPUT -p tcp -m multiport --dports 302,5432 -j ACCEPT'),
  });
  expect(listFirewallProblems(desired, facts)).toEqual([]);
  expect(messagesOf(listFirewallWarnings(desired, facts))).toEqual([expect.stringMatching(/8008.*fails its check/)]);
  expect(listAcceptRules({ ...desired, opens: true }, facts).map(({ rule }) => rule)).toEqual([
    '-s 10.77.1.11 -p tcp --dport 8008 -j ACCEPT',
    '-s 10.77.1.12 -p tcp --dport 8008 -j ACCEPT',
  ]);
});

describe('firewall: manage', () => {
  const closed = freshFacts({ firewall: firewallWith() });

  it('adds rules for dropped traffic, but not for traffic that is accepted from the peers', () => {
    expect(planFirewall(lb1, closed)).toEqual({
      changes: [
        '+ firewall iptables INPUT: -s 10.77.1.12 -p 112 -j ACCEPT (currently blocked)',
        '+ firewall iptables INPUT: -p tcp --dport 80 -j ACCEPT (currently blocked)',
        '+ firewall iptables INPUT: -s 10.77.1.12 -p udp --dport 8848 -j ACCEPT (currently blocked)',
        '+ firewall iptables INPUT: -s 10.77.1.12 -p tcp --dport 8112 -j ACCEPT (currently blocked)',
        '+ firewall iptables INPUT: -s 10.77.1.11 -p udp --dport 8848 -j ACCEPT (currently blocked)',
        '+ firewall iptables INPUT: -p icmp --icmp-type 3 -j ACCEPT (currently blocked)',
        '+ lvs-firewall.service enabled (would not start at boot)',
      ],
      commands: ['systemctl enable --quiet lvs-firewall.service', 'systemctl start lvs-firewall.service'],
    });
    expect(
      messagesOf(checkPreconditions({ ...lb1, director: null, modules: [], onLink: [] }, closed, 'manage')),
    ).toEqual([]);
  });

  it('changes nothing if the rules exist, and restores them if they were removed', () => {
    const facts = factsAfterScript(lb1, closed);
    expect(planFirewall(lb1, facts)).toBe('no required traffic is blocked');
    expect(planFirewall(lb1, { ...facts, firewall: closed.firewall })).toEqual({
      changes: ['~ firewall (the rules that lvsctl added are missing, or another rule drops the traffic first)'],
      commands: ['systemctl reload lvs-firewall.service'],
    });
  });

  it('removes its rules when the firewall is no longer managed', () => {
    const facts = factsAfterScript(lb1, closed);
    const script = { content: '', managed: 'x' };
    const installed = {
      ...facts,
      files: { [MANAGED_PATHS.firewallScript]: script, [MANAGED_PATHS.firewallUnit]: script },
    };
    const checked = { ...lb1, opens: false };
    expect(planFirewall(checked, installed)).toMatchObject({ commands: [] });
    const gone = managedFilesOperation.decide(
      { ...checked, sysctls: {}, modules: [], director: null },
      installed,
      CONTEXT,
    );
    expect('commands' in gone && gone.commands.map(renderForDisplay)).toEqual([
      'systemctl disable --now --quiet lvs-firewall.service',
      `rm -f ${MANAGED_PATHS.firewallUnit}`,
      `rm -f ${MANAGED_PATHS.firewallScript}`,
      'systemctl daemon-reload',
    ]);
    expect(
      messagesOf(checkPreconditions({ ...checked, director: null, modules: [], onLink: [] }, facts, 'check'))[0],
    ).toContain('protocol 112 from 10.77.1.12 (VRRP)');
  });

  it('keeps obsolete rules until the last rollout phase', () => {
    const facts = factsAfterScript(lb1, closed);
    const less = { ...lb1, inbound: lb1.inbound.filter(({ protocol }) => protocol === 'vrrp') };
    expect(planFirewall(buildAddOnlyState(less, facts), facts)).toBe('no required traffic is blocked');
    expect(planFirewall(less, facts)).toMatchObject({ commands: ['systemctl reload lvs-firewall.service'] });
  });

  it('removes a chain that is no longer needed and keeps the others', () => {
    const facts = factsAfterScript(lb1, closed);
    const former = { program: 'nft', table: 'inet own', base: 'in', rule: 'tcp dport 80 accept' };
    expect(planFirewall(lb1, { ...facts, opened: [...facts.opened, former] })).toEqual({
      changes: ['- firewall nft inet own in: tcp dport 80 accept (no longer needed)'],
      commands: [
        `${MANAGED_PATHS.firewallScript} close nftables 'inet own' in`,
        'systemctl reload lvs-firewall.service',
      ],
    });
  });

  it('narrows the rules of release 0.1.0 to the peers', () => {
    const wide = { program: 'iptables', table: 'filter', base: 'INPUT', rule: '-p 112 -j ACCEPT' };
    const { changes } = planFirewall(lb1, { ...closed, opened: [wide] });
    expect(changes.filter((change) => change.includes('-p 112'))).toEqual([
      '+ firewall iptables INPUT: -s 10.77.1.12 -p 112 -j ACCEPT (currently blocked)',
      '- firewall iptables INPUT: -p 112 -j ACCEPT (no longer needed)',
    ]);
  });

  it('reads its rules back from the records in the script', () => {
    const openings = listAcceptRules(lb1, closed);
    const records = renderFirewallScript(openings)
      .split('\n')
      .filter((line) => line.startsWith(RECORD_MARK));
    expect(parseFirewallRecords(records.map((line) => line.slice(RECORD_MARK.length + 1)))).toEqual(openings);
  });
});
