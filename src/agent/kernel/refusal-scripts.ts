/**
 * Formats the rules that drop the refusals that a director sends from a VIP: the TCP reset for an unknown connection,
 * and the ICMP error for a service without realservers. Forwarded packets do not match. Does no I/O.
 */
import { getFamily } from '../../model/address.ts';
import type { Refusal } from './firewall.ts';
import { buildChainScript, type IptablesChain } from './iptables-rules.ts';
import { buildNftTableScript } from './nftables-rules.ts';

export const NFT_REFUSAL_TABLE = ['inet', 'lvs_agent_refusal'] as const;
export const IPTABLES_REFUSAL_CHAIN: IptablesChain = { table: 'mangle', hook: 'OUTPUT', name: 'LVS-AGENT-REFUSAL' };

export function buildNftRefusalScript(refusals: readonly Refusal[]): string {
  const rules = refusals.map(({ vip, kind }) => {
    const [ip, icmp] = getFamily(vip) === 4 ? ['ip', 'icmp'] : ['ip6', 'icmpv6'];
    const unreachable = `${icmp} type destination-unreachable ${icmp} code port-unreachable`;
    return `${ip} saddr ${vip} ${kind === 'reset' ? 'tcp flags & rst == rst' : unreachable} drop`;
  });
  return buildNftTableScript(NFT_REFUSAL_TABLE, { type: 'filter', hook: 'output', priority: -150 }, rules);
}

/**
 * @param saved - the output of `iptables-legacy-save -t mangle` for the address family
 * @returns undefined if there is nothing to write or remove
 */
export function buildIptablesRefusalScript(refusals: readonly Refusal[], saved: string): string | undefined {
  const rules = refusals.map(({ vip, kind }) => {
    const icmp = getFamily(vip) === 4 ? 'icmp' : 'icmpv6';
    const match = kind === 'reset' ? 'tcp --tcp-flags RST RST' : `${icmp} --${icmp}-type port-unreachable`;
    return `-s ${vip} -p ${match} -j DROP`;
  });
  return buildChainScript(IPTABLES_REFUSAL_CHAIN, rules, saved);
}
