/**
 * Tests the firewall fact and its analysis against real nftables rulesets: the suggested commands must open the blocked
 * traffic.
 */
// @module-tag root

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../src/controller/host/desired/compute-desired-state.ts';
import { renderFirewallScript } from '../../src/controller/host/desired/firewall-script.ts';
import { firewallFact } from '../../src/controller/host/facts/firewall.ts';
import { listAcceptRules } from '../../src/controller/host/operations/firewall/accept-rules.ts';
import type { InboundTraffic } from '../../src/model/firewall/inbound-traffic.ts';
import { describeTraffic } from '../../src/model/firewall/rule-text.ts';
import { loadExampleTopology } from '../controller/host/desired/example-topologies.ts';
import { findTraffic, listAcceptCommands } from '../controller/host/operations/firewall/assess.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';

const REQUIRED_TRAFFIC: readonly InboundTraffic[] = [
  { family: 4, protocol: 'vrrp', port: null, purpose: 'VRRP' },
  { family: 6, protocol: 'vrrp', port: null, purpose: 'VRRP' },
  { family: 6, protocol: 'icmpv6', port: 135, purpose: 'neighbours' },
  { family: 4, protocol: 'tcp', port: 80, halfSeen: true, purpose: 'service http' },
  { family: 4, protocol: 'udp', port: 8848, purpose: 'connection sync' },
];

/** Loads the ruleset in a new network namespace, runs the commands, and returns the output of the fact script. */
function runFactScript(ruleset: string, commands: readonly string[] = []): string {
  const text = `nft -f - <<'END'\n${ruleset}\nEND\n${commands.join('\n')}\n${firewallFact.script(['filter'])}`;
  return execFileSync('unshare', ['-n', 'sh', '-euc', text], { encoding: 'utf8', timeout: 20_000 });
}

const buildClosedRuleset = (family: string) => `table ${family} own {
  set web { type inet_service; elements = { 80, 443 } }
  chain zone {
    udp dport 8848 counter accept
  }
  chain in {
    type filter hook input priority filter; policy drop;
    iifname "lo" accept
    ct state vmap { established : accept, related : accept, invalid : drop }
    jump zone
    tcp dport @web accept
  }
  chain out {
    type filter hook output priority filter; policy drop;
  }
}`;

describe('nftables', () => {
  it.each<[string, readonly string[]]>([
    ['inet', ['protocol 112 (VRRP)', 'ICMPv6 type 135 (neighbours)', 'tcp port 80 (service http)']],
    ['ip', ['protocol 112 (VRRP)', 'tcp port 80 (service http)']],
    ['ip6', ['protocol 112 (VRRP)', 'ICMPv6 type 135 (neighbours)']],
  ])('finds and opens blocked traffic in a table of family %s', (family, expected) => {
    const ruleset = buildClosedRuleset(family);
    const [filter, ...others] = firewallFact.parse(runFactScript(ruleset)).firewall.filters;
    expect(others).toEqual([]);
    const blocked = findTraffic('blocked', filter, REQUIRED_TRAFFIC);
    expect([...new Set(blocked.map(({ traffic }) => describeTraffic(traffic)))]).toEqual(expected);
    const opened = firewallFact.parse(runFactScript(ruleset, listAcceptCommands(filter, REQUIRED_TRAFFIC))).firewall
      .filters;
    expect(opened.flatMap((packetFilter) => findTraffic('blocked', packetFilter, REQUIRED_TRAFFIC))).toEqual([]);
  });

  it.each([
    ['bridge', 'input'],
    ['inet', 'prerouting'],
  ])('leaves out a %s table with a %s chain', (family, hook) => {
    const other = `table ${family} other {\n  chain c {\n    type filter hook ${hook} priority 0; policy drop;\n  }\n}`;
    const printed = runFactScript(`${other}\n${buildClosedRuleset('ip')}`);
    expect(printed).not.toContain('other');
    expect(firewallFact.parse(printed).firewall.filters).toHaveLength(1);
  });

  it('is opened idempotently by the firewall script, and restored exactly on stop', () => {
    const ruleset = `${buildClosedRuleset('inet')}
table ip nat {
  chain through {
    type filter hook forward priority filter; policy drop;
  }
}`;
    const [lb1] = buildDesiredHosts(loadExampleTopology('nat'));
    const wanted = { ...lb1!, opens: true };
    const before = freshFacts(firewallFact.parse(runFactScript(ruleset)));
    const acceptRules = listAcceptRules(wanted, before);
    expect(acceptRules.map(({ base }) => base)).toEqual(expect.arrayContaining(['in', 'through']));
    const path = join(folder, 'firewall');
    writeFileSync(path, renderFirewallScript(acceptRules), { mode: 0o755 });
    const after = freshFacts({
      firewall: firewallFact.parse(runFactScript(ruleset, [`${path} start`, `${path} start`])).firewall,
    });
    expect(after.firewall.filters.flatMap((filter) => findTraffic('blocked', filter, wanted.inbound))).toEqual([]);
    expect(listAcceptRules(wanted, after)).toEqual(acceptRules);
    const listing = `nft list ruleset >${folder}/before; ${path} start; ${path} start; ${path} stop; nft list ruleset | diff ${folder}/before -`;
    expect(runFactScript(ruleset, [listing])).not.toMatch(/^[<>]/m);
  });
});

const folder = mkdtempSync(join(tmpdir(), 'firewall-'));
afterAll(() => rmSync(folder, { recursive: true }));
