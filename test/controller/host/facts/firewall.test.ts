/** Tests parsing the firewall fact's output, a sequence of iptables tables and nftables chains. */
import { describe, expect, it } from 'vitest';
import { firewallFact } from '../../../../src/controller/host/facts/firewall.ts';

const CHAIN = '{"chain": {"family": "inet", "table": "own", "name": "in", "hook": "input", "policy": "drop"}}';
const THROUGH = CHAIN.replace('"in"', '"through"').replace('"input"', '"forward"');
const RULE =
  '{"rule": {"family": "inet", "table": "own", "chain": "in", "expr": [{"counter": null}, {"accept": null}]}}';

describe('the firewall fact', () => {
  it('returns one filter per base chain', () => {
    const printed = [
      'table iptables-legacy',
      '-P INPUT DROP',
      '-P FORWARD ACCEPT',
      '-N own',
      '-A INPUT -p 112 -j ACCEPT',
      '-A INPUT -s 10.0.0.0/8 -j own',
      'table ip6tables',
      '-P INPUT ACCEPT',
      'chain inet own in',
      `{"nftables": [{"metainfo": {}}, ${CHAIN}, ${THROUGH}, ${RULE}]}`,
      'chain inet own through',
    ].join('\n');
    const { filters } = firewallFact.parse(printed);
    expect(
      filters.map(({ hook, families, program, table, base, drops }) => [hook, families, program, table, base, drops]),
    ).toEqual([
      ['input', [4], 'iptables-legacy', 'filter', 'INPUT', true],
      ['forward', [4], 'iptables-legacy', 'filter', 'FORWARD', false],
      ['input', [6], 'ip6tables', 'filter', 'INPUT', false],
      ['input', [4, 6], 'nft', 'inet own', 'in', true],
      ['forward', [4, 6], 'nft', 'inet own', 'through', true],
    ]);
    const any = { families: null, protocols: null, ports: null, states: null, interface: null, isNarrow: false };
    expect(filters[0]?.chains).toEqual({
      INPUT: [
        { ...any, protocols: ['vrrp'], verdict: 'accept' },
        { ...any, isNarrow: true, verdict: { to: 'own', returns: true } },
      ],
      own: [],
    });
    expect(filters[3]?.chains).toEqual({ in: [{ ...any, verdict: 'accept' }], through: [] });
  });

  it('returns no filters if there are no rules or the program is missing', () => {
    for (const printed of ['', 'table iptables', 'chain inet own in', 'chain inet own in\nError: syntax'])
      expect(firewallFact.parse(printed)).toEqual({ filters: [] });
  });
});
