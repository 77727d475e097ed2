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
      'table iptables-legacy filter',
      '-P INPUT DROP',
      '-P FORWARD ACCEPT',
      '-N own',
      '-A INPUT -p 112 -j ACCEPT',
      '-A INPUT -s 10.0.0.0/8 -j own',
      'table ip6tables filter',
      '-P INPUT ACCEPT',
      'chain inet own in',
      'json inet own',
      `{"nftables": [{"metainfo": {}}, ${CHAIN}, ${THROUGH}, ${RULE}]}`,
      'chain inet own through',
    ].join('\n');
    const { filters } = firewallFact.parse(printed).firewall;
    expect(
      filters.map(({ hook, families, program, table, base, drops }) => [hook, families, program, table, base, drops]),
    ).toEqual([
      ['input', [4], 'iptables-legacy', 'filter', 'INPUT', true],
      ['forward', [4], 'iptables-legacy', 'filter', 'FORWARD', false],
      ['input', [6], 'ip6tables', 'filter', 'INPUT', false],
      ['input', [4, 6], 'nft', 'inet own', 'in', true],
      ['forward', [4, 6], 'nft', 'inet own', 'through', true],
    ]);
    expect(filters[0]?.chains).toMatchObject({
      INPUT: [
        { conditions: [{ field: 'protocol', values: ['vrrp'] }], verdict: 'accept' },
        { conditions: [{ field: 'source' }], verdict: { to: 'own', returns: true } },
      ],
      own: [],
    });
    expect(filters[3]?.chains).toEqual({ in: [{ conditions: [], verdict: 'accept' }], through: [] });
  });

  it.each([
    ['', []],
    ['table iptables filter', [{ program: 'iptables', table: 'filter' }]],
    [
      'chain inet own in\njson inet own\nError: syntax\nchain inet own through',
      [{ program: 'nft', table: 'inet own' }],
    ],
  ])('names the tables that could not be listed in %j', (printed, unreadable) => {
    expect(firewallFact.parse(printed).firewall).toEqual({ filters: [], unreadable });
  });
});
