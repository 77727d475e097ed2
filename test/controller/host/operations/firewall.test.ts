/** `firewall: manage`: which rules come, stay and go, and what is run for it. */
import { describe, expect, it } from 'vitest';
import { wantedHosts } from '../../../../src/controller/host/desired/build-hosts.ts';
import type { Wanted } from '../../../../src/controller/host/desired/desired-host.ts';
import { firewallScriptBody } from '../../../../src/controller/host/desired/firewall-script.ts';
import { PATHS, RECORD_MARK } from '../../../../src/controller/host/desired/managed-file.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { iptablesFilter } from '../../../../src/controller/host/facts/iptables-rules.ts';
import { parseOpened } from '../../../../src/controller/host/facts/records.ts';
import { firewall, firewallWarnings } from '../../../../src/controller/host/operations/firewall.ts';
import { openingsOf } from '../../../../src/controller/host/operations/firewall-accept-rules.ts';
import { files } from '../../../../src/controller/host/operations/managed-files.ts';
import { problemsOf } from '../../../../src/controller/host/operations/preconditions.ts';
import { growing } from '../../../../src/controller/host/operations/rollout-phases.ts';
import { renderForPeople } from '../../../../src/controller/transport/shell/render-command.ts';
import { topology } from '../desired/example-topologies.ts';
import { CONTEXT, freshFacts } from './host-facts-fixture.ts';

const lb1: Wanted = { ...wantedHosts(topology('dr'))[0]!, opens: true };
/** It lets in what directors tell each other, from some. */
const OWN = ['-P INPUT DROP', '-A INPUT -s 10.77.1.0/24 -p udp -m udp --dport 8112 -j ACCEPT'];
const closedBy = (...rules: readonly string[]): HostFacts['firewall'] => ({
  filters: [iptablesFilter('iptables', [...OWN, ...rules])!],
});
const unit = { active: true, enabled: true, stale: false };

/** As the host is after our script has run. */
function opened(wanted: Wanted, before: HostFacts): HostFacts {
  const openings = openingsOf(wanted, before);
  const rules = openings.map(({ rule }) => `-A lvsctl-INPUT ${rule}`);
  return freshFacts({
    opened: openings,
    firewall: closedBy('-N lvsctl-INPUT', '-A INPUT -j lvsctl-INPUT', ...rules),
    units: { 'lvs-firewall.service': unit },
  });
}

function told(wanted: Wanted, facts: HostFacts): { changes: string[]; commands: string[] } | string {
  const decided = firewall.decide(wanted, facts, CONTEXT);
  if ('nothing' in decided) return decided.nothing;
  return {
    changes: decided.changes.map(({ sign, what, why }) => `${sign} ${what} (${why})`),
    commands: decided.commands.map(renderForPeople),
  };
}

describe('firewall: manage', () => {
  const closed = freshFacts({ firewall: closedBy() });

  it('opens what is dropped, and nothing that the host lets in from some', () => {
    expect(told(lb1, closed)).toEqual({
      changes: [
        '+ firewall iptables INPUT: -p 112 -j ACCEPT (dropped so far)',
        '+ firewall iptables INPUT: -p tcp --dport 80 -j ACCEPT (dropped so far)',
        '+ firewall iptables INPUT: -p udp --dport 8848 -j ACCEPT (dropped so far)',
        '+ lvs-firewall.service enabled (would not run at boot)',
      ],
      commands: ['systemctl enable --quiet lvs-firewall.service', 'systemctl start lvs-firewall.service'],
    });
    expect(problemsOf({ ...lb1, director: null, modules: [], onLink: [] }, closed, 'manage')).toEqual([]);
  });

  it('has nothing to do once that is there, and puts back what somebody took away', () => {
    const facts = opened(lb1, closed);
    expect(told(lb1, facts)).toBe('nothing that is needed is dropped');
    expect(told(lb1, { ...facts, firewall: closed.firewall })).toEqual({
      changes: ['~ firewall (our rules are gone from it)'],
      commands: ['systemctl reload lvs-firewall.service'],
    });
  });

  it('takes back exactly what it opened when the topology no longer asks', () => {
    const facts = opened(lb1, closed);
    const script = { content: '', managed: 'x' };
    const there = { ...facts, files: { [PATHS.firewallScript]: script, [PATHS.firewallUnit]: script } };
    const checked = { ...lb1, opens: false };
    expect(told(checked, there)).toMatchObject({ commands: [] });
    const gone = files.decide({ ...checked, sysctls: {}, modules: [], director: null }, there, CONTEXT);
    expect('commands' in gone && gone.commands.map(renderForPeople)).toEqual([
      'systemctl disable --now --quiet lvs-firewall.service',
      `rm -f ${PATHS.firewallUnit}`,
      `rm -f ${PATHS.firewallScript}`,
      'systemctl daemon-reload',
    ]);
    expect(problemsOf({ ...checked, director: null, modules: [], onLink: [] }, facts, 'check')[0]).toContain(
      'protocol 112 (VRRP)',
    );
  });

  it('keeps a realserver open until no director sends it anything', () => {
    const facts = opened(lb1, closed);
    const less = { ...lb1, inbound: lb1.inbound.filter(({ protocol }) => protocol === 'vrrp') };
    expect(told(growing(less, facts), facts)).toBe('nothing that is needed is dropped');
    expect(told(less, facts)).toMatchObject({ commands: ['systemctl reload lvs-firewall.service'] });
  });

  it('closes a chain in which nothing is opened any more, while others stay open', () => {
    const facts = opened(lb1, closed);
    const former = { program: 'nft', table: 'inet own', base: 'in', rule: 'tcp dport 80 accept' };
    expect(told(lb1, { ...facts, opened: [...facts.opened, former] })).toEqual({
      changes: ['- firewall nft inet own in: tcp dport 80 accept (no longer needed)'],
      commands: [`${PATHS.firewallScript} close nftables 'inet own' in`, 'systemctl reload lvs-firewall.service'],
    });
  });

  it('says that firewalld forgets it', () => {
    const [filter] = closed.firewall.filters;
    const its = { ...filter!, program: 'nft', table: 'inet firewalld', base: 'filter_INPUT' };
    expect(firewallWarnings(lb1, closed)).toEqual([]);
    expect(firewallWarnings(lb1, freshFacts({ firewall: { filters: [its] } }))[0]).toMatch(/^firewall-cmd --reload/);
  });

  it('finds in its script what it opened', () => {
    const openings = openingsOf(lb1, closed);
    const records = firewallScriptBody(openings)
      .split('\n')
      .filter((line) => line.startsWith(RECORD_MARK));
    expect(parseOpened(records.map((line) => line.slice(RECORD_MARK.length + 1)))).toEqual(openings);
  });
});
