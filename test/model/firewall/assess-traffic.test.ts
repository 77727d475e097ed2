/** Tests the analysis of iptables and nftables rules. */
import { describe, expect, it } from 'vitest';
import type { Address } from '../../../src/model/address.ts';
import type { InboundTraffic } from '../../../src/model/firewall/inbound-traffic.ts';
import { parseIptablesFilter } from '../../../src/model/firewall/iptables-rules.ts';
import { parseNftablesFilter } from '../../../src/model/firewall/nftables-rules.ts';
import type { PacketFilter } from '../../../src/model/firewall/packet-filter.ts';
import { describeTraffic } from '../../../src/model/firewall/rule-text.ts';
import { findTraffic, listAcceptCommands } from '../../controller/host/operations/firewall/assess.ts';

const http: InboundTraffic = { family: 4, protocol: 'tcp', port: 80, purpose: 'service http' };
const vrrp: InboundTraffic = { family: 4, protocol: 'vrrp', port: null, purpose: 'VRRP' };
const vrrp6: InboundTraffic = { ...vrrp, family: 6 };
const neighbours: InboundTraffic = { family: 6, protocol: 'icmpv6', port: 135, purpose: 'neighbours' };
const halfSeenHttp: InboundTraffic = { ...http, halfSeen: true };
const DROP = '-P INPUT DROP';
const BOTH = ['tcp port 80 (service http)', 'protocol 112 (VRRP)'];

const tables = (...lines: readonly string[]): PacketFilter => parseIptablesFilter('iptables', lines)!;
const tables6 = (...lines: readonly string[]): PacketFilter => parseIptablesFilter('ip6tables', lines)!;
const listBlocked = (filter: PacketFilter, ...needs: readonly InboundTraffic[]) =>
  findTraffic('blocked', filter, needs).map(
    ({ traffic, asInvalid }) => `${describeTraffic(traffic)}${asInvalid ? ' before the rule that drops INVALID' : ''}`,
  );

it.each([
  [tables(DROP), 'iptables -I INPUT -p 47 -j ACCEPT'],
  [tables(DROP, '-A INPUT -p gre -j ACCEPT'), undefined],
  [tables(DROP, '-A INPUT -p 47 -j ACCEPT'), undefined],
])('recognises GRE by name or by number (%#)', (filter, command) => {
  const gre: InboundTraffic = { family: 4, protocol: 'gre', port: null, purpose: 'service web' };
  expect(listAcceptCommands(filter, [gre])[0]).toBe(command);
  expect(listBlocked(filter, gre)).toEqual(command === undefined ? [] : ['protocol 47 (service web)']);
});

describe('iptables analysis', () => {
  it.each<[string, readonly string[], readonly string[]]>([
    ['a policy of ACCEPT', ['-P INPUT ACCEPT'], []],
    ['nothing accepted', [DROP], BOTH],
    ['a final REJECT', ['-P INPUT ACCEPT', '-A INPUT -j REJECT --reject-with icmp-port-unreachable'], BOTH],
    ['both opened', [DROP, '-A INPUT -p tcp -m tcp --dport 80 -j ACCEPT', '-A INPUT -p vrrp -j ACCEPT'], []],
    ['both opened too late', [DROP, '-A INPUT -j DROP', '-A INPUT -j ACCEPT'], BOTH],
    ['VRRP by number', [DROP, '-A INPUT -p 112 -j ACCEPT'], BOTH.slice(0, 1)],
    ['only GRE accepted', [DROP, '-A INPUT -p gre -j ACCEPT'], BOTH],
    ['VRRP alone dropped', ['-P INPUT ACCEPT', '-A INPUT -p vrrp -j DROP'], BOTH.slice(1)],
    ['VRRP dropped from some sources', ['-P INPUT ACCEPT', '-A INPUT ! -s 10.77.1.0/24 -p vrrp -j DROP'], []],
    [
      'a range and a list of ports',
      [DROP, '-A INPUT -p tcp -m multiport --dports 22,80:90 -j ACCEPT', '-A INPUT -p 112 -j ACCEPT'],
      [],
    ],
    ['another port', [DROP, '-A INPUT -p tcp -m tcp --dport 443 -j ACCEPT'], BOTH],
    ['only established connections', [DROP, '-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT'], BOTH],
    ['only loopback', [DROP, '-A INPUT -i lo -j ACCEPT'], BOTH],
    ['all but loopback', [DROP, '-A INPUT ! -i lo -j ACCEPT'], []],
    ['a rule for all protocols', [DROP, '-A INPUT -s 10.77.0.0/16 -j ACCEPT'], []],
    ['a rate-limited LOG rule', [DROP, '-A INPUT -m limit --limit 5/min -j LOG --log-prefix "drop -j ACCEPT "'], BOTH],
    ['a jump to an unknown chain', [DROP, '-A INPUT -j elsewhere'], []],
    [
      'a chain that accepts only HTTP',
      [DROP, '-N own', '-A INPUT -j own', '-A own -p tcp -m tcp --dport 80 -m comment --comment "a -j DROP" -j ACCEPT'],
      BOTH.slice(1),
    ],
    ['a chain that drops', ['-P INPUT ACCEPT', '-N own', '-A INPUT -j own', '-A own -j DROP'], BOTH],
    [
      'a chain that drops some sources',
      ['-P INPUT ACCEPT', '-N own', '-A INPUT -s 1.2.3.4/32 -j own', '-A own -j DROP'],
      [],
    ],
    ['a goto to an empty chain', [DROP, '-N own', '-A INPUT -g own', '-A INPUT -j ACCEPT'], BOTH],
    ['a jump loop', [DROP, '-N own', '-A INPUT -j own', '-A own -j INPUT'], BOTH],
  ])('with %s', (_title, rules, expected) => {
    expect(listBlocked(tables(...rules), http, vrrp)).toEqual(expected);
  });

  it('reports traffic on a virtual MAC interface as blocked if the rules name other interfaces', () => {
    const virtual: InboundTraffic = { ...http, interface: 'vrrp.51' };
    const rule = (on: string): PacketFilter => tables(DROP, `-A INPUT -i ${on} -p tcp -m tcp --dport 80 -j ACCEPT`);
    expect(listBlocked(rule('eth1'), virtual)).toEqual(['tcp port 80 on vrrp.51 (service http)']);
    for (const on of ['vrrp.51', 'vrrp+']) expect(listBlocked(rule(on), virtual)).toEqual([]);
    expect(listBlocked(rule('eth1'), http)).toEqual([]);
    expect(listBlocked(tables(DROP, '-A INPUT ! -i eth0 -p tcp -m tcp --dport 80 -j ACCEPT'), virtual)).toEqual([]);
    expect(listBlocked(tables('-P INPUT ACCEPT', '-A INPUT -i eth1 -j DROP'), virtual)).toEqual([]);
    const nft = (on: unknown): PacketFilter => parseNftablesFilter('inet', 'filter', 'input', JSON.stringify({ nftables: [
      { chain: { name: 'input', policy: 'drop' } },
      { rule: { chain: 'input', expr: [{ match: { op: '==', left: { meta: { key: 'iifname' } }, right: on } }, { accept: null }] } },
    ] }))!; // biome-ignore format: as nft prints it
    expect(listBlocked(nft('eth1'), virtual)).toEqual(['tcp port 80 on vrrp.51 (service http)']);
    for (const on of ['vrrp.51', 'vrrp*', '@inside', { set: ['eth1', 'vrrp.51'] }])
      expect(listBlocked(nft(on), virtual)).toEqual([]);
  });

  it('requires IPVS traffic to be accepted before a rule that drops INVALID, with any policy', () => {
    const invalid = '-A INPUT -m conntrack --ctstate INVALID -j DROP';
    const open = '-A INPUT -p tcp -m tcp --dport 80 -j ACCEPT';
    const early = ['tcp port 80 (service http) before the rule that drops INVALID'];
    expect(listBlocked(tables('-P INPUT ACCEPT', invalid), halfSeenHttp)).toEqual(early);
    expect(listBlocked(tables(DROP, invalid, open), halfSeenHttp)).toEqual(early);
    expect(listBlocked(tables(DROP, open, invalid), halfSeenHttp)).toEqual([]);
    expect(listBlocked(tables(DROP, invalid, open), http)).toEqual([]);
    const onlyNew = '-A INPUT -p tcp -m tcp --dport 80 -m conntrack --ctstate NEW -j ACCEPT';
    expect(listBlocked(tables(DROP, onlyNew, invalid), halfSeenHttp)).toEqual(early);
  });

  it('checks the FORWARD chain for replies from NAT realservers', () => {
    const replies: InboundTraffic = {
      family: 4,
      protocol: 'tcp',
      port: 8080,
      halfSeen: true,
      isReply: true,
      purpose: 'replies of service app',
      forwarded: { from: '10.77.2.21' as Address, interfaces: ['eth1', 'eth2'] },
    };
    const through = (...lines: readonly string[]) => parseIptablesFilter('iptables', [DROP, ...lines], 'FORWARD')!;
    const open = ['forwarded traffic from 10.77.2.21 tcp port 8080 (replies of service app)'];
    // The rules that Docker creates.
    const closed = through(
      '-P FORWARD DROP',
      '-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT',
      '-A FORWARD -i docker0 ! -o docker0 -j ACCEPT',
      '-A FORWARD -p tcp -m tcp --dport 8080 -j ACCEPT',
    );
    expect(listBlocked(closed, http, replies)).toEqual(open);
    expect(listAcceptCommands(closed, [replies])).toEqual([
      'iptables -I FORWARD -s 10.77.2.21 -p tcp --sport 8080 -j ACCEPT',
    ]);
    const own = '-A FORWARD -s 10.77.2.21/32 -p tcp -m tcp --sport 8080 -j ACCEPT';
    expect(listBlocked(through('-P FORWARD DROP', own), replies)).toEqual([]);
    expect(listBlocked(through('-P FORWARD ACCEPT'), replies)).toEqual([]);
    expect(listBlocked(tables(DROP), replies)).toEqual([]);
  });

  it('checks IPv6 VRRP and neighbour discovery against ip6tables only', () => {
    expect(listBlocked(tables(DROP), vrrp6, neighbours)).toEqual([]);
    expect(listBlocked(tables6(DROP), http, vrrp)).toEqual([]);
    expect(listBlocked(tables6(DROP), vrrp6, neighbours)).toEqual([
      'protocol 112 (VRRP)',
      'ICMPv6 type 135 (neighbours)',
    ]);
    const typed = '-A INPUT -p ipv6-icmp -m icmp6 --icmpv6-type 135 -j ACCEPT';
    expect(listBlocked(tables6(DROP, typed), neighbours, { ...neighbours, port: 136 })).toEqual([
      'ICMPv6 type 136 (neighbours)',
    ]);
    expect(listBlocked(tables6(DROP, '-A INPUT -p ipv6-icmp -j ACCEPT'), neighbours)).toEqual([]);
  });

  it('suggests commands that insert rules at the start of the chain and unblock all traffic', () => {
    const needs: InboundTraffic[] = [
      halfSeenHttp,
      vrrp,
      { family: 4, protocol: 'ipip', port: null, purpose: 'x' },
      http,
    ];
    const rules = ['-A INPUT -m conntrack --ctstate INVALID -j DROP'];
    const filter = parseIptablesFilter('iptables-legacy', [DROP, ...rules])!;
    const commands = listAcceptCommands(filter, needs);
    expect(commands).toEqual([
      'iptables-legacy -I INPUT -p tcp --dport 80 -j ACCEPT',
      'iptables-legacy -I INPUT -p 112 -j ACCEPT',
      'iptables-legacy -I INPUT -p 4 -j ACCEPT',
    ]);
    const added = commands.map((command) => command.replace('iptables-legacy -I', '-A'));
    expect(listBlocked(tables(DROP, ...added, ...rules), ...needs)).toEqual([]);
    expect(listAcceptCommands(tables6(DROP), [neighbours])).toEqual([
      'ip6tables -I INPUT -p ipv6-icmp --icmpv6-type 135 -j ACCEPT',
    ]);
  });
});

const CHAIN = { family: 'inet', table: 'filter', name: 'input', hook: 'input', type: 'filter', prio: 0 };
type Statement = Readonly<Record<string, unknown>>;

/** Builds a filter from a table in nft's JSON format. */
function nft(
  policy: 'accept' | 'drop',
  rules: readonly (readonly Statement[])[],
  more: Record<string, readonly Statement[]> = {},
) {
  const toRule = (chain: string, expr: readonly Statement[]) => ({
    rule: { family: 'inet', table: 'filter', chain, expr },
  });
  const nftables = [
    { metainfo: { json_schema_version: 1 } },
    { chain: { ...CHAIN, policy } },
    ...Object.keys(more).map((name) => ({ chain: { family: 'inet', table: 'filter', name } })),
    ...rules.map((expr) => toRule('input', expr)),
    ...Object.entries(more).map(([name, expr]) => toRule(name, expr)),
  ];
  return parseNftablesFilter('inet', 'filter', 'input', JSON.stringify({ nftables }))!;
}

const match = (left: Statement, right: unknown, op = '=='): Statement => ({ match: { op, left, right } });
const payload = (protocol: string, field: string): Statement => ({ payload: { protocol, field } });
const meta = (key: string): Statement => ({ meta: { key } });
const [accept, drop, counter] = [{ accept: null }, { drop: null }, { counter: { packets: 1, bytes: 2 } }];
const state = { ct: { key: 'state' } };

it.each([
  ['a source', tables(DROP, '-A INPUT -s 10.77.0.0/16 -j ACCEPT')],
  ['an interface', tables(DROP, '-A INPUT -i wg0 -j ACCEPT')],
  ['an unknown extension', tables(DROP, '-A INPUT -m mark --mark 0x1 -j ACCEPT')],
  ['an unknown target', tables('-P INPUT ACCEPT', '-A INPUT -j NFQUEUE --queue-num 0')],
  ['a set without elements', nft('drop', [[match(payload('tcp', 'dport'), '@open'), accept]])],
  ['a map without elements', nft('accept', [[{ vmap: { key: payload('tcp', 'dport'), data: '@ports' } }]])],
  ['a userspace queue', nft('drop', [[{ queue: { num: 0 } }]])],
])('a rule with %s makes the verdict unknown', (_title, filter) => {
  expect(findTraffic('unknown', filter, [http])).toHaveLength(1);
});

describe('nftables analysis', () => {
  it.each<[string, PacketFilter, readonly string[]]>([
    ['a policy of accept', nft('accept', []), []],
    ['nothing accepted', nft('drop', []), BOTH],
    ['a final drop', nft('accept', [[counter, drop]]), BOTH],
    ['a final reject', nft('accept', [[{ reject: { type: 'icmpx', expr: 'admin-prohibited' } }]]), BOTH],
    [
      'both opened',
      nft('drop', [
        [match(payload('tcp', 'dport'), { set: [22, { range: [80, 90] }] }), counter, accept],
        [match(meta('l4proto'), { set: ['vrrp', 'icmp'] }), accept],
      ]),
      [],
    ],
    ['VRRP by number', nft('drop', [[match(payload('ip', 'protocol'), 112), accept]]), BOTH.slice(0, 1)],
    ['another port', nft('drop', [[match(payload('tcp', 'dport'), 443), accept]]), BOTH],
    ['a UDP port', nft('drop', [[match(payload('udp', 'dport'), 80), accept]]), BOTH],
    ['a named set of ports', nft('drop', [[match(payload('tcp', 'dport'), '@open'), accept]]), BOTH.slice(1)],
    ['ports by name', nft('drop', [[match(payload('tcp', 'dport'), 'http'), accept]]), BOTH.slice(1)],
    ['all ports but one', nft('accept', [[match(payload('tcp', 'dport'), 22, '!='), drop]]), BOTH.slice(0, 1)],
    ['only loopback', nft('drop', [[match(meta('iifname'), 'lo'), accept]]), BOTH],
    ['only established connections', nft('drop', [[match(state, ['established', 'related'], 'in'), accept]]), BOTH],
    [
      'only established connections, by a map',
      nft('drop', [
        [
          {
            vmap: {
              key: state,
              data: {
                set: [
                  ['established', accept],
                  ['invalid', drop],
                ],
              },
            },
          },
        ],
      ]),
      BOTH,
    ],
    ['ports by a map', nft('drop', [[{ vmap: { key: payload('tcp', 'dport'), data: '@ports' } }]]), []],
    ['an iptables extension match', nft('drop', [[{ xt: { type: 'match', name: 'set' } }, accept]]), []],
    ['a userspace queue', nft('drop', [[{ queue: { num: 0 } }]]), []],
    [
      'a chain that accepts only HTTP',
      nft('drop', [[{ jump: { target: 'own' } }]], { own: [match(payload('tcp', 'dport'), 80), accept] }),
      BOTH.slice(1),
    ],
    ['a goto to an empty chain', nft('drop', [[{ goto: { target: 'own' } }], [accept]], { own: [counter] }), BOTH],
    ['IPv4 dropped', nft('accept', [[match(meta('nfproto'), 'ipv4'), drop]]), BOTH],
    ['IPv6 dropped', nft('accept', [[match(meta('nfproto'), 'ipv6'), drop]]), []],
  ])('with %s', (_title, filter, expected) => {
    expect(listBlocked(filter, http, vrrp)).toEqual(expected);
  });

  it('recognises neighbour discovery types, also in a set with other types', () => {
    const types = (right: unknown) => nft('drop', [[match(payload('icmpv6', 'type'), right), accept]]);
    expect(listBlocked(types({ set: ['nd-router-advert', 'nd-neighbor-solicit'] }), neighbours)).toEqual([]);
    expect(listBlocked(types(135), neighbours)).toEqual([]);
    for (const right of ['nd-neighbor-advert', { set: ['echo-request', 'nd-router-advert'] }])
      expect(listBlocked(types(right), neighbours)).toEqual(['ICMPv6 type 135 (neighbours)']);
    expect(listBlocked(nft('drop', [[match(payload('ip6', 'nexthdr'), 'ipv6-icmp'), accept]]), neighbours)).toEqual([]);
  });

  it('requires IPVS traffic to be accepted before a rule that drops INVALID', () => {
    const invalid = [match(state, 'invalid', 'in'), drop];
    const open = [match(payload('tcp', 'dport'), 80), accept];
    expect(listBlocked(nft('drop', [invalid, open]), halfSeenHttp)).toHaveLength(1);
    expect(listBlocked(nft('drop', [open, invalid]), halfSeenHttp)).toEqual([]);
  });

  it('suggests commands that insert rules at the start of the chain', () => {
    const filter = nft('drop', []);
    expect(listAcceptCommands(filter, [http, vrrp, vrrp6, neighbours])).toEqual([
      'nft insert rule inet filter input tcp dport 80 accept',
      'nft insert rule inet filter input meta l4proto 112 accept',
      'nft insert rule inet filter input icmpv6 type 135 accept',
    ]);
  });

  it('reports nothing for input that it cannot parse', () => {
    for (const text of ['', '{', '[]', '{"nftables":[]}', '{"nftables":[{"chain":{"name":"other"}}]}'])
      expect(parseNftablesFilter('inet', 'filter', 'input', text)).toBeUndefined();
    for (const expr of [null, 7, [null, 7, {}], [{ match: null }, { vmap: 1 }, { vmap: { data: { set: [1, []] } } }]])
      expect(listBlocked(nft('accept', [expr as Statement[]]), http)).toEqual([]);
  });
});

it('finds forwarded traffic open if a rule accepts it for each pair of interfaces, as in firewalld 2', () => {
  const interfaces = ['eth1', 'eth2'];
  const rules = interfaces.flatMap((from) => interfaces.map((to) => `-A FORWARD -i ${from} -o ${to} -j ACCEPT`));
  const replies = { ...http, forwarded: { from: '10.77.2.21', interfaces } };
  const forward = (lines) => parseIptablesFilter('iptables', ['-P FORWARD DROP', ...lines], 'FORWARD');
  expect(findTraffic('open', forward(rules), [replies])).toHaveLength(1);
  expect(findTraffic('unknown', forward(rules.slice(1)), [replies])).toHaveLength(1);
});
