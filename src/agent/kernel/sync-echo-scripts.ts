/**
 * Formats the rule that drops a director's own connection sync messages. Some networks return multicast to its sender,
 * and the kernel accepts it over IPv6 or with `accept_local`. A late copy then reopens the entry of a closed connection.
 * The agent's own messages to the sync daemon have TTL 0, and pass. Does no I/O.
 */
import { getFamily } from '../../model/address.ts';
import type { SyncChannel } from './firewall.ts';
import { buildChainScript, type IptablesChain } from './iptables-rules.ts';
import { buildNftTableScript } from './nftables-rules.ts';

export const NFT_ECHO_TABLE = ['inet', 'lvs_agent_sync'] as const;
export const IPTABLES_ECHO_CHAIN: IptablesChain = { table: 'mangle', hook: 'PREROUTING', name: 'LVS-AGENT-SYNC' };

/**
 * Builds a script that replaces the table in one transaction, or removes it if there is no channel. The rule matches
 * every address of the interface, because the kernel chooses the source of its messages.
 */
export function buildNftEchoScript(channels: readonly SyncChannel[]): string {
  const rules = channels.map(({ device, group, port }) => {
    const header = getFamily(group) === 4 ? `ip daddr ${group} ip ttl > 0` : `ip6 daddr ${group} ip6 hoplimit > 0`;
    return `iifname "${device}" ${header} udp dport ${port} fib saddr . iif type local drop`;
  });
  return buildNftTableScript(NFT_ECHO_TABLE, { type: 'filter', hook: 'prerouting', priority: -150 }, rules);
}

/**
 * @param channels - those of the table's address family
 * @param saved - the output of `iptables-legacy-save -t mangle`
 * @returns undefined if there is nothing to write or remove
 */
export function buildIptablesEchoScript(channels: readonly SyncChannel[], saved: string): string | undefined {
  const rules = channels.map(({ device, group, port }) => {
    const ttl = getFamily(group) === 4 ? '-m ttl --ttl-gt 0' : '-m hl --hl-gt 0';
    return `-d ${group} -i ${device} -p udp --dport ${port} ${ttl} -m addrtype --src-type LOCAL --limit-iface-in -j DROP`;
  });
  return buildChainScript(IPTABLES_ECHO_CHAIN, rules, saved);
}
