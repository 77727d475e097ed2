/** Derives the listeners of a service on a firewall mark from real nftables rulesets. */
// @module-tag root

import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { ImportNotes } from '../../src/controller/convert/keepalived/import/import-notes.ts';
import { addMarkedListeners } from '../../src/controller/convert/keepalived/import/marked-listeners.ts';
import { ALL_RULES, firewallFact } from '../../src/controller/host/facts/firewall.ts';

function importListeners(rules) {
  const script = `nft -f - <<'END'
table inet own {
  set web { type inet_service; elements = { 80, 443 } }
  chain secure { tcp dport 443 meta mark set 6; }
  chain out { type route hook output priority mangle; ip daddr 10.0.0.9 meta mark set 6; }
  chain in {
    type filter hook prerouting priority mangle;
    ip daddr 10.0.0.8 meta mark set 7
    ${rules}
  }
}
END
${firewallFact.script(ALL_RULES)}`;
  const printed = execFileSync('unshare', ['-n', 'sh', '-euc', script], { encoding: 'utf8', timeout: 20_000 });
  const notes = new ImportNotes();
  const service = { at: { file: 'conf', line: 1 }, mark: 6, listen: [] };
  const { listen } = addMarkedListeners(service, firewallFact.parse(printed).markRules, notes);
  return { listen, isExact: notes.all.every(({ kind }) => kind === 'harmless') };
}

it.each([
  ['ip daddr 10.0.0.1 tcp dport @web counter meta mark set 6', ['10.0.0.1:80', '10.0.0.1:443'], true],
  ['ip daddr { 10.0.0.1, 10.0.0.2 } jump secure', ['10.0.0.1:443', '10.0.0.2:443'], true],
  ['ip6 daddr fd00::1 udp dport 53-54 meta mark set 6', ['[fd00::1]:53/udp', '[fd00::1]:54/udp'], true],
  ['ip daddr 10.0.0.1 meta mark set 6', ['10.0.0.1:0', '10.0.0.1:0/udp'], true],
  ['ip daddr 10.0.0.1 tcp dport 10000-20000 meta mark set 6', ['10.0.0.1:10000-20000'], true],
  ['ip daddr 10.0.0.1 ip saddr != 10.0.0.0/24 jump secure', ['10.0.0.1:443'], false],
  ['ip daddr 10.0.0.0/24 jump secure', [], false],
  ['jump secure', [], false],
])('`%s` gives %j', (rules, listen, isExact) => {
  expect(importListeners(rules)).toEqual({ listen, isExact });
});
