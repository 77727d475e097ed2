import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { areSameRules, type MarkRule } from '../../../src/agent/kernel/firewall.ts';
import { buildIptablesScript, parseIptablesRules } from '../../../src/agent/kernel/iptables-rules.ts';
import { buildNftScript, parseNftRules } from '../../../src/agent/kernel/nftables-rules.ts';
import type { Address } from '../../../src/model/address.ts';

const web: MarkRule = { address: '10.0.0.1' as Address, protocol: 'tcp', port: 80, mark: 5 };
const any: MarkRule = { address: '10.0.0.2' as Address, protocol: 'udp', port: 0, mark: 0x4c56_0001 };
const midstream: MarkRule = { ...web, mark: 0x4c56_ffff, midstream: true };
const web6: MarkRule = { address: '2001:db8::1' as Address, protocol: 'sctp', port: 443, mark: 6 };

/** Output of nft 1.0.6, with foreign rules among the agent's rules. */
const LISTING = JSON.stringify({
  nftables: [
    { metainfo: { version: '1.0.6', release_name: 'Lester Gooch #5', json_schema_version: 1 } },
    { table: { family: 'inet', name: 'lvs_agent', handle: 2 } },
    { chain: { family: 'inet', table: 'lvs_agent', name: 'prerouting', handle: 1, type: 'filter', hook: 'prerouting', prio: -150, policy: 'accept' } },
    { rule: { family: 'inet', table: 'lvs_agent', chain: 'prerouting', handle: 2, expr: [
      { match: { op: '==', left: { payload: { protocol: 'ip', field: 'daddr' } }, right: '10.0.0.1' } },
      { match: { op: '==', left: { payload: { protocol: 'tcp', field: 'dport' } }, right: 80 } },
      { mangle: { key: { meta: { key: 'mark' } }, value: 5 } },
    ] } },
    { rule: { family: 'inet', table: 'lvs_agent', chain: 'prerouting', handle: 3, expr: [
      { match: { op: '==', left: { payload: { protocol: 'ip', field: 'daddr' } }, right: '10.0.0.2' } },
      { match: { op: '==', left: { meta: { key: 'l4proto' } }, right: 'udp' } },
      { mangle: { key: { meta: { key: 'mark' } }, value: 0x4c56_0001 } },
    ] } },
    { rule: { family: 'inet', table: 'lvs_agent', chain: 'prerouting', handle: 4, expr: [
      { match: { op: '!=', left: { payload: { protocol: 'ip', field: 'daddr' } }, right: '10.0.0.2' } },
      { match: { op: '==', left: { payload: { protocol: 'tcp', field: 'dport' } }, right: 80 } },
      { mangle: { key: { meta: { key: 'mark' } }, value: 1 } },
    ] } },
    { rule: { family: 'inet', table: 'lvs_agent', chain: 'prerouting', handle: 5, expr: [{ accept: null }] } },
    { rule: { family: 'inet', table: 'lvs_agent', chain: 'prerouting', handle: 6, expr: [
      { match: { op: '==', left: { payload: { protocol: 'ip', field: 'daddr' } }, right: '10.0.0.1' } },
      { match: { op: '==', left: { payload: { protocol: 'tcp', field: 'dport' } }, right: 80 } },
      { match: { op: '!=', left: { '&': [{ payload: { protocol: 'tcp', field: 'flags' } }, ['fin', 'syn', 'rst', 'ack']] }, right: 'syn' } },
      { mangle: { key: { meta: { key: 'mark' } }, value: 0x4c56_ffff } },
    ] } },
    { rule: { family: 'inet', table: 'lvs_agent', chain: 'prerouting', handle: 7, expr: [
      { match: { op: '==', left: { payload: { protocol: 'ip', field: 'daddr' } }, right: '10.0.0.1' } },
      { match: { op: '!=', left: { '&': [{ payload: { protocol: 'tcp', field: 'flags' } }, { '|': ['fin', 'syn', 'rst', 'ack'] }] }, right: 'syn' } },
      { mangle: { key: { meta: { key: 'mark' } }, value: 0x4c56_ffff } },
    ] } },
    { rule: { family: 'inet', table: 'lvs_agent', chain: 'prerouting', handle: 8, expr: [
      { match: { op: '==', left: { payload: { protocol: 'ip', field: 'daddr' } }, right: '10.0.0.1' } },
      { match: { op: '!=', left: { '&': [{ payload: { protocol: 'tcp', field: 'flags' } }, ['syn', 'ack']] }, right: 'syn' } },
      { mangle: { key: { meta: { key: 'mark' } }, value: 0x4c56_ffff } },
    ] } },
  ],
}); // biome-ignore format: one rule a block

describe('nftables rules', () => {
  it('replaces the table in one transaction', () => {
    expect(buildNftScript([web, any, web6, midstream, { ...midstream, port: 0 }])).toBe(`add table inet lvs_agent
delete table inet lvs_agent
table inet lvs_agent {
  chain prerouting {
    type filter hook prerouting priority mangle; policy accept;
    ip daddr 10.0.0.1 tcp dport 80 meta mark set 5
    ip daddr 10.0.0.2 meta l4proto udp meta mark set 1280704513
    ip6 daddr 2001:db8::1 sctp dport 443 meta mark set 6
    ip daddr 10.0.0.1 tcp dport 80 tcp flags & (fin | syn | rst | ack) != syn meta mark set 1280770047
    ip daddr 10.0.0.1 tcp flags & (fin | syn | rst | ack) != syn meta mark set 1280770047
  }
}
`);
    expect(buildNftScript([])).toBe('add table inet lvs_agent\ndelete table inet lvs_agent\n');
  });

  it('parses a listing and returns undefined for foreign rules', () => {
    expect(parseNftRules(LISTING)).toEqual([
      web,
      any,
      undefined,
      undefined,
      midstream,
      { ...midstream, port: 0 },
      undefined,
    ]);
    expect(parseNftRules('{}')).toEqual([]);
    expect(() => parseNftRules('Error: no')).toThrow(SyntaxError);
  });

  it('does not throw for any valid JSON', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        parseNftRules(JSON.stringify({ nftables: [{ rule: { expr: value } }, value] }));
      }),
    );
  });
});

const SAVED = `# Generated by iptables-save v1.8.9
*mangle
:PREROUTING ACCEPT [0:0]
:LVS-AGENT - [0:0]
-A PREROUTING -p tcp -m tcp --dport 25 -j MARK --set-xmark 0x9/0xffffffff
-A PREROUTING -j LVS-AGENT
-A LVS-AGENT -d 10.0.0.1/32 -p tcp -m tcp --dport 80 -j MARK --set-xmark 0x5/0xffffffff
-A LVS-AGENT -d 10.0.0.2/32 -p udp -j MARK --set-xmark 0x4c560001/0xffffffff
-A LVS-AGENT -d 10.0.0.1/32 -p tcp -m tcp --dport 80 ! --tcp-flags FIN,SYN,RST,ACK SYN -j MARK --set-xmark 0x4c56ffff/0xffffffff
COMMIT
`;

describe('iptables rules', () => {
  it('rewrites the chain and adds the jump only if it is missing', () => {
    expect(buildIptablesScript([web], '*mangle\n:PREROUTING ACCEPT [0:0]\nCOMMIT\n')).toBe(`*mangle
:LVS-AGENT - [0:0]
-A LVS-AGENT -d 10.0.0.1/32 -p tcp -m tcp --dport 80 -j MARK --set-xmark 0x5/0xffffffff
-A PREROUTING -j LVS-AGENT
COMMIT
`);
    expect(buildIptablesScript([any], SAVED)).not.toContain('PREROUTING');
    expect(buildIptablesScript([any], `${SAVED}-A PREROUTING -j LVS-AGENT\n`)).toContain(
      '-D PREROUTING -j LVS-AGENT\nCOMMIT',
    );
  });

  it('removes the chain and the jump if there are no rules, and does nothing if they are absent', () => {
    expect(buildIptablesScript([], SAVED)).toBe(
      '*mangle\n:LVS-AGENT - [0:0]\n-D PREROUTING -j LVS-AGENT\n-X LVS-AGENT\nCOMMIT\n',
    );
    expect(buildIptablesScript([], '*mangle\nCOMMIT\n')).toBeUndefined();
  });

  it('parses saved rules and returns undefined for a foreign rule or a missing jump', () => {
    expect(parseIptablesRules(SAVED)).toEqual([web, any, midstream]);
    const unreached = SAVED.replace('-A PREROUTING -j LVS-AGENT\n', '');
    expect(parseIptablesRules(unreached)).toEqual([undefined, web, any, midstream]);
    expect(parseIptablesRules('-A PREROUTING -j LVS-AGENT\n-A LVS-AGENT -d 10.0.0.0/24 -p tcp -j ACCEPT\n')).toEqual([
      undefined,
    ]);
  });

  it('round trips any rule', async () => {
    const plain: fc.Arbitrary<MarkRule> = fc.record({
      address: fc.oneof(fc.ipV4(), fc.constantFrom('2001:db8::1', '::1')).map((text) => text as Address),
      protocol: fc.constantFrom('tcp' as const, 'udp' as const, 'sctp' as const),
      port: fc.nat(65_535),
      mark: fc.nat(0xffff_ffff),
    });
    const rule = fc.oneof(
      plain,
      plain.map((markRule): MarkRule => ({ ...markRule, protocol: 'tcp', midstream: true })),
    );
    await fc.assert(
      fc.property(fc.array(rule, { minLength: 1 }), (rules) => {
        expect(parseIptablesRules(buildIptablesScript(rules, '') ?? '')).toEqual(rules);
      }),
    );
  });
});

describe('comparing rules', () => {
  it('compares by value and detects a difference in any field', () => {
    expect(areSameRules([{ ...web }, { ...any }], [web, any])).toBe(true);
    for (const other of [
      { ...web, port: 81 },
      { ...web, mark: 6 },
      { ...web, protocol: 'udp' as const },
      { ...web, address: any.address },
      { ...web, midstream: true },
      undefined,
    ]) {
      expect(areSameRules([other], [web])).toBe(false);
    }
    expect(areSameRules([web], [web, any])).toBe(false);
    expect(areSameRules([any, web], [web, any])).toBe(false);
  });
});

it('reads a rule for all ports as nft lists it on a host without /etc/protocols', () => {
  const expr = [
    { match: { op: '==', left: { payload: { protocol: 'ip', field: 'daddr' } }, right: '10.0.0.1' } },
    { match: { op: '==', left: { meta: { key: 'l4proto' } }, right: 17 } },
    { mangle: { key: { meta: { key: 'mark' } }, value: 5 } },
  ];
  expect(parseNftRules(JSON.stringify({ nftables: [{ rule: { expr } }] }))).toEqual([
    { address: '10.0.0.1', protocol: 'udp', port: 0, mark: 5 },
  ]);
});
