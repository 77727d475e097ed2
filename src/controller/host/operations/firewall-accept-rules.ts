/** Which rules of ours a host's firewall needs, by its own rules as they would be without them. Pure. */

import type { Opening, Wanted } from '../desired/desired-host.ts';
import { openingChain } from '../desired/firewall-script.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { PacketFilter } from '../facts/packet-filter.ts';
import { blockedBy, openingRules } from './firewall-analysis.ts';

export function openingsOf({ opens, inbound, stillOpen }: Wanted, { firewall }: HostFacts): Opening[] {
  const needed = opens
    ? firewall.filters.flatMap((filter) => {
        const { program, table, base } = filter;
        const rules = openingRules(filter, blockedBy(withoutOurs(filter), inbound));
        return rules.map((rule): Opening => ({ program, table, base, rule }));
      })
    : [];
  return [...needed, ...stillOpen.filter((one) => !needed.some((other) => isSame(one, other)))];
}

export function isSame(one: Opening, other: Opening): boolean {
  return (['program', 'table', 'base', 'rule'] as const).every((key) => one[key] === other[key]);
}

/** As it would be if we took our rules away. */
export function withoutOurs(filter: PacketFilter): PacketFilter {
  const { base, chains } = filter;
  const own = openingChain(base);
  const others = (chains[base] ?? []).filter(({ verdict }) => typeof verdict === 'string' || verdict.to !== own);
  return { ...filter, chains: { ...chains, [base]: others } };
}
