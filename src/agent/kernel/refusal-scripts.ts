/**
 * Formats the rules of a MASTER that may be cut off (decisions/refusal-guard.ts). Does no I/O.
 *
 * - The refusal rules drop what the director itself sends from a VIP: the TCP reset for an unknown connection, and the
 *   ICMP error for a service without realservers.
 * - The reply rules drop what leaves the director from a NAT realserver's port. They run after IPVS, so the replies of
 *   known connections are already from the VIP. The health checks of a local realserver use `lo`, and must get through.
 */
import { getFamily } from '../../model/address.ts';
import type { Refusal, ReplySource } from './firewall.ts';
import { buildChainScript, type IptablesChain } from './iptables-rules.ts';
import { buildNftTableScript } from './nftables-rules.ts';

export const NFT_REFUSAL_TABLE = ['inet', 'lvs_agent_refusal'] as const;
export const IPTABLES_REFUSAL_CHAIN: IptablesChain = { table: 'mangle', hook: 'OUTPUT', name: 'LVS-AGENT-REFUSAL' };
export const NFT_REPLY_TABLE = ['inet', 'lvs_agent_reply'] as const;
export const IPTABLES_REPLY_CHAIN: IptablesChain = { table: 'mangle', hook: 'POSTROUTING', name: 'LVS-AGENT-REPLY' };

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

export function buildNftReplyScript(sources: readonly ReplySource[]): string {
  const rules = sources.map(({ address, protocol, port }) => {
    const ip = getFamily(address) === 4 ? 'ip' : 'ip6';
    return `oifname != "lo" ${ip} saddr ${address} ${protocol} sport ${port} drop`;
  });
  return buildNftTableScript(NFT_REPLY_TABLE, { type: 'filter', hook: 'postrouting', priority: -150 }, rules);
}

export function buildIptablesReplyScript(sources: readonly ReplySource[], saved: string): string | undefined {
  const rules = sources.map(
    ({ address, protocol, port }) => `-s ${address} ! -o lo -p ${protocol} --sport ${port} -j DROP`,
  );
  return buildChainScript(IPTABLES_REPLY_CHAIN, rules, saved);
}
