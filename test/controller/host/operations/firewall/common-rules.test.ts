/** Tests common firewall rule sets, from parsing to detecting dropped traffic. */
import { expect, it } from 'vitest';
import type { InboundTraffic } from '../../../../../src/model/firewall/inbound-traffic.ts';
import { parseIptablesFilter } from '../../../../../src/model/firewall/iptables-rules.ts';
import { parseNftablesFilter } from '../../../../../src/model/firewall/nftables-rules.ts';
import type { PacketFilter } from '../../../../../src/model/firewall/packet-filter.ts';
import { findTraffic } from './assess.ts';

const WEB = ([4, 6] as const).map((family): InboundTraffic => ({ family, protocol: 'tcp', port: 80, purpose: 'web' }));
const dropped = (filter: PacketFilter | undefined) =>
  findTraffic('blocked', filter, WEB).map(({ traffic }) => traffic.family);
const match = (protocol: string, field: string, right: unknown) => ({
  match: { op: '==', left: { payload: { protocol, field } }, right },
});

function nft(...rules: object[][]): PacketFilter | undefined {
  const chain = { name: 'in', hook: 'input', policy: 'drop' };
  const nftables = [{ chain }, ...rules.map((expr) => ({ rule: { chain: 'in', expr } }))];
  return parseNftablesFilter('inet', 'filter', 'in', JSON.stringify({ nftables }));
}

it('an nftables rule for one protocol or family does not accept others', () => {
  expect(dropped(nft([match('icmp', 'type', 'echo-request'), { accept: null }]))).toEqual([4, 6]);
  expect(dropped(nft([match('udp', 'sport', 67), { accept: null }]))).toEqual([4, 6]);
  expect(dropped(nft([match('ip', 'saddr', '10.0.0.1'), { accept: null }]))).toEqual([6]);
  expect(dropped(nft([match('ip6', 'saddr', 'fe80::1'), { accept: null }]))).toEqual([4]);
});

it('a packet that returns from a chain skips the rest of that chain', () => {
  const ufw = [
    '-P INPUT DROP',
    '-A INPUT -j not-local',
    '-A not-local -m addrtype --dst-type LOCAL -j RETURN',
    '-A not-local -j DROP',
  ];
  expect(dropped(parseIptablesFilter('iptables', [...ufw, '-A INPUT -p tcp --dport 80 -j ACCEPT']))).toEqual([]);
  expect(dropped(parseIptablesFilter('ip6tables', ufw))).toEqual([6]);
  expect(dropped(nft([{ return: null }], [{ accept: null }]))).toEqual([4, 6]);
  expect(dropped(nft([match('ip', 'saddr', '10.0.0.1'), { return: null }], [{ accept: null }]))).toEqual([]);
});
