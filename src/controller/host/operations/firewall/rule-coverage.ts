/** Compares the firewalld rules that rule-text.ts writes. A host records only the text of a rule that lvsctl added. */

import { isInNetwork, parseAddressRange } from '../../../../model/address.ts';
import type { FirewallAcceptRule } from '../../../../model/firewall/accept-chains.ts';

/** A condition in the text of a rich rule or a direct rule. A rule without the condition matches every value. */
interface RuleField {
  readonly pattern: RegExp;
  readonly contains: (wide: string, narrow: string | undefined) => boolean;
}

const FIELDS: readonly RuleField[] = [
  { pattern: /family=(\S+)/, contains: isSame },
  { pattern: /(?:protocol value=|protocol=|icmp-type name=|-p )(\S+)/, contains: isSame },
  { pattern: /--icmp(?:v6)?-type (\S+)/, contains: isSame },
  { pattern: /! --dst-type (\S+)/, contains: isSame },
  { pattern: /(?:source address=|-s )(\S+)/, contains: containsNetwork },
  { pattern: /-d (\S+)/, contains: containsNetwork },
  { pattern: /(?: port port=|--dport )(\S+)/, contains: containsPorts },
  { pattern: /(?:source-port port=|--sport )(\S+)/, contains: containsPorts },
  { pattern: /--u32 \S+=(\S+)/, contains: containsPorts },
];

/** Whether one of `rules` already does the work of `rule`. */
export function isCovered(rule: FirewallAcceptRule, rules: readonly FirewallAcceptRule[]): boolean {
  return rules.some((other) => coversRule(other, rule));
}

/** Whether `wide` is in the same zone, policy or table as `narrow`, and matches every packet that `narrow` matches. */
export function coversRule(wide: FirewallAcceptRule, narrow: FirewallAcceptRule): boolean {
  if (wide.program !== narrow.program || wide.table !== narrow.table || wide.base !== narrow.base) return false;
  return FIELDS.every(({ pattern, contains }) => {
    const value = pattern.exec(wide.rule)?.[1];
    return value === undefined || contains(value, pattern.exec(narrow.rule)?.[1]);
  });
}

function isSame(wide: string, narrow: string | undefined): boolean {
  return wide === narrow;
}

function containsNetwork(wide: string, narrow = ''): boolean {
  const [outer, inner] = [parseAddressRange(wide), parseAddressRange(narrow)];
  if (outer === undefined || inner === undefined || !('network' in outer && 'network' in inner)) return false;
  return outer.prefixLength <= inner.prefixLength && isInNetwork(inner.network, outer.network, outer.prefixLength);
}

function containsPorts(wide: string, narrow = '1-65535'): boolean {
  const [outer, inner] = [wide.split(/[-:]/).map(Number), narrow.split(/[-:]/).map(Number)];
  return Math.min(...outer) <= Math.min(...inner) && Math.max(...inner) <= Math.max(...outer);
}
