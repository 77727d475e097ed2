/** Tests against real nftables rulesets which rules take the requests for a VIP before IPVS sees them. */
// @module-tag root

import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { ALL_RULES, firewallFact } from '../../src/controller/host/facts/firewall.ts';
import { findCapture } from '../../src/model/firewall/captured-traffic.ts';
import { address } from '../controller/host/operations/host-facts-fixture.ts';

const REQUEST = { protocol: 'tcp', address: address('10.77.1.100'), port: 80, device: 'eth1' };

function findCaptureIn(rules: string) {
  const script = `nft -f - <<'END'
table inet own {
  set web { type inet_service; elements = { 80, 443 } }
  chain published { iifname "docker0" return; tcp dport 80 dnat ip to 172.17.0.2:8080; }
  chain in {
    type nat hook prerouting priority dstnat;
    ${rules}
  }
}
END
${firewallFact.script(ALL_RULES)}`;
  const printed = execFileSync('unshare', ['-n', 'sh', '-euc', script], { encoding: 'utf8', timeout: 20_000 });
  return findCapture(firewallFact.parse(printed).natTables, REQUEST);
}

it.each([
  ['jump published', true],
  ['tcp dport @web dnat ip to 172.17.0.2', true],
  ['ip daddr 10.77.1.0/24 iifname "eth*" tcp dport 1-1024 dnat ip to 172.17.0.2', true],
  ['tcp dport vmap { 22 : accept, 80 : goto published }', true],
  ['dnat ip to tcp dport map { 80 : 172.17.0.2 }', true],
  ['ip saddr 10.0.0.0/8 jump published', false],
  ['ip saddr 10.0.0.0/8 accept; jump published', false],
  ['ip daddr 10.77.1.11 jump published', undefined],
  ['ip daddr != 10.77.1.100 jump published', undefined],
  ['ip daddr 10.77.1.100 accept; jump published', undefined],
  ['iifname "eth2" jump published', undefined],
  ['udp dport 80 dnat ip to 172.17.0.2', undefined],
  ['dnat ip to tcp dport map { 81 : 172.17.0.2 }', undefined],
  ['ip6 daddr != ::1 tcp dport 80 dnat ip6 to fd00::1', undefined],
])('`%s` takes all requests: %s', (rules, isCertain) => {
  expect(findCaptureIn(rules)?.isCertain).toBe(isCertain);
});

it('names the rule that translates, and not the jump to it', () => {
  expect(findCaptureIn('jump published')?.rule.text).toMatch(
    /^table inet own, chain published, handle \d+: dnat to 172\.17\.0\.2$/,
  );
});
