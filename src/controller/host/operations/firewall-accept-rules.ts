/**
 * Computes the accept rules that lvsctl must add to a host's firewall. Rules that lvsctl added earlier are left out of
 * the analysis, so the result is the complete set of rules and not only the missing ones.
 */

import type { DesiredHost, FirewallAcceptRule } from '../desired/desired-host.ts';
import { getAcceptChainName } from '../desired/firewall-script.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { PacketFilter } from '../facts/packet-filter.ts';
import { buildAcceptRules, findBlockedTraffic } from './firewall-analysis.ts';

export function listAcceptRules(
  { opens, inbound, stillOpen }: DesiredHost,
  { firewall }: HostFacts,
): FirewallAcceptRule[] {
  const needed = opens
    ? firewall.filters.flatMap((filter) => {
        const { program, table, base } = filter;
        const rules = buildAcceptRules(filter, findBlockedTraffic(removeManagedRules(filter), inbound));
        return rules.map((rule): FirewallAcceptRule => ({ program, table, base, rule }));
      })
    : [];
  // `stillOpen` comes first, because on a shared host it has the rules of all clusters in a fixed order.
  return [...stillOpen, ...needed].filter(
    (acceptRule, index, all) => all.findIndex((other) => isSameAcceptRule(acceptRule, other)) === index,
  );
}

export function isSameAcceptRule(acceptRule: FirewallAcceptRule, other: FirewallAcceptRule): boolean {
  return (['program', 'table', 'base', 'rule'] as const).every((key) => acceptRule[key] === other[key]);
}

/** Returns the filter without the jump to the lvsctl chain. */
export function removeManagedRules(filter: PacketFilter): PacketFilter {
  const { base, chains } = filter;
  const managedChain = getAcceptChainName(base);
  const others = (chains[base] ?? []).filter(
    ({ verdict }) => typeof verdict === 'string' || verdict.to !== managedChain,
  );
  return { ...filter, chains: { ...chains, [base]: others } };
}
