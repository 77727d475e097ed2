import { describe, expect, it } from 'vitest';
import { coversRule } from '../../../../../src/controller/host/operations/firewall/rule-coverage.ts';
import { formatNotrackRule, formatRichRule } from '../../../../../src/model/firewall/rule-text.ts';

const HTTP = { family: 4, protocol: 'tcp', port: 80, destination: '10.0.0.1' };
const REPLY = { family: 4, protocol: 'tcp', port: 80, forwarded: { from: '10.0.1.1' } };
const VRRP = { family: 6, protocol: 'vrrp', port: null, source: 'fe80::2' };
const ERROR = { family: 4, protocol: 'icmp', port: 3, destination: '10.0.0.1', icmpError: {} };
const quoting = (...quotedPorts) => ({ ...ERROR, icmpError: { quotedPorts } });

const toRich = (traffic) => ({ program: 'firewall-cmd', table: 'zone', base: 'public', rule: formatRichRule(traffic) });
const toDirect = (traffic) => ({
  program: 'firewall-cmd',
  table: 'direct',
  base: `ipv${traffic.family}`,
  rule: formatNotrackRule(traffic),
});
const compare = (toRule, a, b) => [coversRule(toRule(a), toRule(b)), coversRule(toRule(b), toRule(a))];

describe.each([
  ['rich', toRich],
  ['direct', toDirect],
])('a %s rule', (_, toRule) => {
  it.each([
    ['a range covers its first port', { ...HTTP, lastPort: 90 }, HTTP],
    ['a range covers a part', { ...HTTP, port: 9, lastPort: 100 }, { ...HTTP, lastPort: 100 }],
    ['all ports cover a range', { ...HTTP, port: null }, { ...HTTP, lastPort: 90 }],
    ['a range of replies covers a port', { ...REPLY, lastPort: 90 }, REPLY],
    ['all sources cover a peer', HTTP, { ...HTTP, source: '10.0.0.2' }],
    ['a network covers its address', { ...VRRP, source: 'fe80::/10' }, VRRP],
  ])('%s, but not the reverse', (_title, wide, narrow) => {
    expect(compare(toRule, wide, narrow)).toEqual([true, false]);
  });

  it.each([
    ['port', HTTP, { ...HTTP, port: 8080 }],
    ['range that only overlaps', { ...HTTP, lastPort: 90 }, { ...HTTP, port: 85, lastPort: 95 }],
    ['protocol', HTTP, { ...HTTP, protocol: 'udp' }],
    ['family', HTTP, { ...HTTP, family: 6 }],
    ['peer', VRRP, { ...VRRP, source: 'fe80::3' }],
    ['direction', { ...HTTP, destination: undefined }, REPLY],
    ['ICMP type', { family: 6, protocol: 'icmpv6', port: 135 }, { family: 6, protocol: 'icmpv6', port: 136 }],
  ])('does not cover another %s', (_title, a, b) => {
    expect(compare(toRule, a, b)).toEqual([false, false]);
  });
});

it('compares the VIP and the quoted ports of direct rules', () => {
  expect(compare(toDirect, HTTP, { ...HTTP, destination: '10.0.0.2' })).toEqual([false, false]);
  expect(compare(toDirect, ERROR, quoting(80, 80))).toEqual([true, false]);
  expect(compare(toDirect, quoting(80, 90), quoting(85, 85))).toEqual([true, false]);
});

it('does not compare the rules of different zones', () => {
  expect(coversRule(toRich(HTTP), { ...toRich(HTTP), base: 'internal' })).toBe(false);
});
