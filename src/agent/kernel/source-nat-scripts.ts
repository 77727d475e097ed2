/**
 * Formats the agent's source NAT rules of one address family for `nft -f -` and for `iptables-legacy-restore
 * --noflush`. Does no I/O.
 */
import { type Family, formatPorts } from '../../model/address.ts';
import type { SourceNatRule } from '../wire/source-nat-rule.ts';
import { buildChainScript, type IptablesChain } from './iptables-rules.ts';
import { buildNftTableScript, NFT_TABLE } from './nftables-rules.ts';

export const IPTABLES_NAT_CHAIN: IptablesChain = { table: 'nat', hook: 'POSTROUTING', name: 'LVS-AGENT-NAT' };

/** Each family has its own table, because NAT in the family `inet` needs Linux 5.2. */
export function getNftNatTable(family: Family): string[] {
  return [getNftFamily(family), NFT_TABLE[1]];
}

function getNftFamily(family: Family): string {
  return family === 4 ? 'ip' : 'ip6';
}

/** Builds a script that replaces the table in one transaction, or removes it if there are no rules. */
export function buildNftNatScript(family: Family, rules: readonly SourceNatRule[]): string {
  const chain = { type: 'nat', hook: 'postrouting', priority: 100 };
  return buildNftTableScript(getNftNatTable(family), chain, rules.map(formatNftRule));
}

function formatNftRule({ family, source, destination, listener, mark, isExpected, to }: SourceNatRule): string {
  const ip = getNftFamily(family);
  return [
    source && `${ip} saddr ${source}`,
    destination && `${ip} daddr ${destination}`,
    listener && `meta l4proto ${listener.protocol} ct original ${ip} daddr ${listener.address}`,
    listener?.port && `ct original proto-dst ${formatPorts(listener)}`,
    mark && `meta mark ${mark}`,
    isExpected && 'ct status expected',
    to === null ? 'return' : to === true ? 'masquerade' : `snat to ${to}`,
  ]
    .filter(Boolean)
    .join(' ');
}

/**
 * @param saved - the output of `iptables-legacy-save -t nat`
 * @returns undefined if there is nothing to write or remove
 */
export function buildIptablesNatScript(rules: readonly SourceNatRule[], saved: string): string | undefined {
  return buildChainScript(IPTABLES_NAT_CHAIN, rules.map(formatIptablesRule), saved);
}

function formatIptablesRule({ source, destination, listener, mark, isExpected, to }: SourceNatRule): string {
  return [
    source && `-s ${source}`,
    destination && `-d ${destination}`,
    listener && `-p ${listener.protocol} -m conntrack --ctorigdst ${listener.address}`,
    listener?.port && `--ctorigdstport ${formatPorts(listener, ':')}`,
    mark && `-m mark --mark ${mark}`,
    isExpected && '-m conntrack --ctstatus EXPECTED',
    to === null ? '-j RETURN' : to === true ? '-j MASQUERADE' : `-j SNAT --to-source ${to}`,
  ]
    .filter(Boolean)
    .join(' ');
}
