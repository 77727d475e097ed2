/** Formats the rules that keep the requests for some listeners out of connection tracking. Does no I/O. */
import { formatPorts, getFamily } from '../../model/address.ts';
import type { ListenerMatch } from './firewall.ts';
import { buildChainScript, type IptablesChain } from './iptables-rules.ts';
import { buildNftTableScript } from './nftables-rules.ts';

export const NFT_NOTRACK_TABLE = ['inet', 'lvs_agent_notrack'] as const;
export const IPTABLES_NOTRACK_CHAIN: IptablesChain = { table: 'raw', hook: 'PREROUTING', name: 'LVS-AGENT-NOTRACK' };

export function buildNftNotrackScript(listeners: readonly ListenerMatch[]): string {
  const rules = listeners.map((listener) => {
    const { address, protocol, port } = listener;
    const ports = port === 0 ? `meta l4proto ${protocol}` : `${protocol} dport ${formatPorts(listener)}`;
    return `${getFamily(address) === 4 ? 'ip' : 'ip6'} daddr ${address} ${ports} notrack`;
  });
  return buildNftTableScript(NFT_NOTRACK_TABLE, { type: 'filter', hook: 'prerouting', priority: -300 }, rules);
}

/**
 * @param saved - the output of `iptables-legacy-save -t raw` for the address family
 * @returns undefined if there is nothing to write or remove
 */
export function buildIptablesNotrackScript(listeners: readonly ListenerMatch[], saved: string): string | undefined {
  const rules = listeners.map((listener) => {
    const ports = listener.port === 0 ? '' : ` --dport ${formatPorts(listener, ':')}`;
    return `-d ${listener.address} -p ${listener.protocol}${ports} -j CT --notrack`;
  });
  return buildChainScript(IPTABLES_NOTRACK_CHAIN, rules, saved);
}
