/** Computes all rules that lvsctl needs in a host's firewall, including those that it added earlier. */

import { type FirewallAcceptRule, withoutChains } from '../../../../model/firewall/accept-chains.ts';
import { type Assessment, assessFilter, needsRule } from '../../../../model/firewall/assess-traffic.ts';
import type { InboundTraffic } from '../../../../model/firewall/inbound-traffic.ts';
import { isFirewalld, type PacketFilter } from '../../../../model/firewall/packet-filter.ts';
import { formatAcceptRule } from '../../../../model/firewall/rule-text.ts';
import type { DesiredHost } from '../../desired/desired-host.ts';
import { isFirewalldRule } from '../../desired/firewall-script.ts';
import type { HostFacts } from '../../facts/host-facts.ts';
import { canLoad } from './direct-rule-support.ts';
import { listFirewalldRules } from './firewalld-rules.ts';
import { isCovered } from './rule-coverage.ts';

export function listAcceptRules(desired: DesiredHost, facts: HostFacts): FirewallAcceptRule[] {
  const { opens, inbound, stillOpen } = desired;
  if (!opens) return removeDuplicates(stillOpen);
  const needed = facts.firewall.filters.flatMap((filter) =>
    assessWithoutManagedRules(filter, inbound, facts).flatMap((assessment) => listRules(filter, assessment, facts)),
  );
  // `stillOpen` comes first, because on a shared host it has the rules of all clusters in a fixed order.
  return removeDuplicates([...stillOpen, ...listUncheckedRules(desired, facts), ...needed]);
}

/** Returns the rules that one kind of traffic needs in a filter. An existing rule stays unless the verdict is `open`. */
export function listRules(filter: PacketFilter, assessment: Assessment, facts: HostFacts): FirewallAcceptRule[] {
  const { traffic, verdict } = assessment;
  if (!canOpen(filter, traffic, facts)) return [];
  if (isFirewalld(filter)) {
    // Traffic that passes by a rule of lvsctl still needs a rule, because lvsctl may be about to remove that one.
    return listFirewalldRules(filter, traffic, facts).flatMap(({ rule, isNeeded }) =>
      isNeeded || isCovered(rule, facts.opened) ? [rule] : [],
    );
  }
  const { program, table, base } = filter;
  const rule = { program, table, base, rule: formatAcceptRule(program, traffic) };
  return needsRule(assessment) || (verdict !== 'open' && includesRule(facts.opened, rule)) ? [rule] : [];
}

/** A host that cannot load the rule for ICMP errors gets a warning instead, because its cluster may already be in use. */
export function canOpen(filter: PacketFilter, traffic: InboundTraffic, facts: HostFacts): boolean {
  if (!traffic.icmpError || !isFirewalld(filter)) return true;
  const rules = listFirewalldRules(filter, traffic, facts).map(({ rule }) => rule);
  return canLoad(
    rules.filter((rule) => !includesRule(facts.opened, rule)),
    facts,
  );
}

/** The rules that lvsctl has added through firewalld still count, because they look like the host's own. */
export function assessWithoutManagedRules(
  filter: PacketFilter,
  inbound: readonly InboundTraffic[],
  facts: HostFacts,
): Assessment[] {
  return assessFilter(withoutChains(filter, 'lvsctl', 'lvs-agent'), inbound, facts);
}

/** If a table is unreadable or firewalld is stopped, lvsctl cannot tell which of its rules are still needed. */
function listUncheckedRules(
  { cluster }: DesiredHost,
  { firewall, opened, shares }: HostFacts,
): readonly FirewallAcceptRule[] {
  const own = shares.length === 0 ? opened : (shares.find((share) => share.cluster === cluster)?.opened ?? []);
  if (firewall.unreadable.length > 0) return own;
  return firewall.filters.some(isFirewalld) ? [] : own.filter(isFirewalldRule);
}

export function includesRule(rules: readonly FirewallAcceptRule[], rule: FirewallAcceptRule): boolean {
  return rules.some((other) => getRuleKey(other) === getRuleKey(rule));
}

export function removeDuplicates(rules: readonly FirewallAcceptRule[]): FirewallAcceptRule[] {
  return [...new Map(rules.map((rule) => [getRuleKey(rule), rule])).values()];
}

function getRuleKey({ program, table, base, rule }: FirewallAcceptRule): string {
  return `${program}|${table}|${base}|${rule}`;
}
