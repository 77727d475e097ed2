/** Analyzes firewall rules statically to find LVS traffic that they drop, and builds the rules that would accept it. */
import type { InboundTraffic } from '../desired/desired-host.ts';
import type { FilterRule, PacketFilter } from '../facts/packet-filter.ts';

/** Jumps nested deeper than this are not followed. */
const MAX_JUMP_DEPTH = 16;

const PROTOCOL_NUMBERS: Readonly<Record<string, string>> = { vrrp: '112', ipip: '4', ipv6: '41', gre: '47' };

export interface BlockedTraffic {
  readonly traffic: InboundTraffic;
  /** Whether the traffic is dropped by a rule that matches the conntrack state INVALID. */
  readonly asInvalid: boolean;
}

/**
 * Returns the required traffic that a filter drops. The analysis prefers missing a problem to raising a false alarm.
 * Some rules cannot be evaluated fully, because they have a source, an interface or an unsupported condition. Such a
 * rule is assumed to match if it accepts packets, and assumed not to match if it drops them.
 */
export function findBlockedTraffic(filter: PacketFilter, inbound: readonly InboundTraffic[]): BlockedTraffic[] {
  return inbound
    .filter(
      ({ family, forwarded }) =>
        filter.families.includes(family) && (filter.hook === 'forward') === (forwarded !== undefined),
    )
    .flatMap((traffic): BlockedTraffic[] => {
      if (traffic.halfSeen && evaluateChain(filter, filter.base, traffic, 'invalid') === 'dropped')
        return [{ traffic, asInvalid: true }];
      const result = evaluateChain(filter, filter.base, traffic, 'new') ?? (filter.drops ? 'dropped' : 'accepted');
      return result === 'dropped' ? [{ traffic, asInvalid: false }] : [];
    });
}

type PacketResult = 'accepted' | 'dropped';
const VERDICT_RESULTS = { accept: 'accepted', drop: 'dropped', return: null } as const;

/** Returns the result of a chain for a NEW or INVALID packet, or null if the chain reaches no verdict. */
function evaluateChain(
  filter: PacketFilter,
  chain: string,
  traffic: InboundTraffic,
  state: 'new' | 'invalid',
  depth = 0,
): PacketResult | null {
  const rules = filter.chains[chain];
  if (rules === undefined || depth > MAX_JUMP_DEPTH) return 'accepted';
  const evaluateRule = ({ verdict }: FilterRule): PacketResult | null =>
    typeof verdict === 'string'
      ? VERDICT_RESULTS[verdict]
      : evaluateChain(filter, verdict.to, traffic, state, depth + 1);
  // The result to return when a drop rule matches. It becomes null (no verdict) after a conditional RETURN rule,
  // because the traffic may have left the chain there and never reach the drop rule.
  let resultOnDrop: PacketResult | null = 'dropped';
  for (const rule of rules.filter((candidate) => matchesTraffic(candidate, traffic, state))) {
    const result = evaluateRule(rule);
    if (result === 'accepted') return result;
    if (result === 'dropped' && !rule.isNarrow && dropAppliesToState(rule, state)) return resultOnDrop;
    if (endsChain(rule)) return null;
    if (rule.verdict === 'return') resultOnDrop = null;
  }
  return null;
}

function endsChain({ verdict, isNarrow }: FilterRule): boolean {
  return !isNarrow && (typeof verdict === 'string' ? verdict === 'return' : !verdict.returns);
}

/**
 * Whether a matching rule counts when evaluating a packet in the given conntrack state. For an INVALID packet, drop
 * rules without a conntrack condition do not count. They also drop NEW packets, so they are already reported for that
 * state.
 */
function dropAppliesToState({ verdict, states }: FilterRule, state: 'new' | 'invalid'): boolean {
  return state === 'new' || states !== null || verdict !== 'drop';
}

function matchesTraffic(rule: FilterRule, traffic: InboundTraffic, state: string): boolean {
  const { families, protocols, ports, states } = rule;
  const { family, protocol, port, forwarded } = traffic;
  return (
    matchesInterface(rule, traffic) &&
    (families === null || families.includes(family)) &&
    (states === null || states.includes(state)) &&
    (protocols === null || protocols.includes(protocol)) &&
    (ports === null ||
      (forwarded === undefined && (port === null || ports.some(([first, last]) => first <= port && port <= last))))
  );
}

/**
 * Whether the rule's interface condition matches the traffic. The result is false only if the rule names an interface
 * other than the traffic's ingress interface.
 */
function matchesInterface(
  { interface: pattern }: FilterRule,
  { interface: ingress, forwarded }: InboundTraffic,
): boolean {
  const interfaces = forwarded?.interfaces ?? (ingress === undefined ? [] : [ingress]);
  if (pattern === null || interfaces.length === 0) return true;
  return interfaces.some((name) => (/[+*]$/.test(pattern) ? name.startsWith(pattern.slice(0, -1)) : name === pattern));
}

/** Describes the blocked traffic for an error message. */
export function describeBlockedTraffic(blocked: readonly BlockedTraffic[]): string[] {
  return unique(
    blocked.map(({ traffic, asInvalid }) =>
      asInvalid ? `${describeTraffic(traffic)} before the rule that drops INVALID` : describeTraffic(traffic),
    ),
  );
}

/**
 * Returns firewall commands that an operator can paste to accept the blocked traffic. The commands insert rules at the
 * start of the chain, before any drop rule.
 */
export function buildAcceptCommands(filter: PacketFilter, blocked: readonly BlockedTraffic[]): string[] {
  const { program, table, base } = filter;
  const before = program === 'nft' ? `nft insert rule ${table} ${base}` : `${program} -I ${base}`;
  return buildAcceptRules(filter, blocked).map((rule) => `${before} ${rule}`);
}

/** Returns rules that accept the blocked traffic, in the syntax of the filter's program. */
export function buildAcceptRules({ program }: PacketFilter, blocked: readonly BlockedTraffic[]): string[] {
  return unique(
    blocked.map(({ traffic }) =>
      program === 'nft' ? `${formatNftMatch(traffic)} accept` : `${formatIptablesMatch(traffic)} -j ACCEPT`,
    ),
  );
}

function formatIptablesMatch({ protocol, port, lastPort, forwarded }: InboundTraffic): string {
  if (protocol === 'icmpv6') return `-p ipv6-icmp --icmpv6-type ${port}`;
  const [source, option] = forwarded ? [`-s ${forwarded.from} `, '--sport'] : ['', '--dport'];
  const ports = port === null ? '' : ` ${option} ${formatRange(port, lastPort, ':')}`;
  return `${source}-p ${PROTOCOL_NUMBERS[protocol] ?? protocol}${ports}`;
}

function formatNftMatch({ family, protocol, port, lastPort, forwarded }: InboundTraffic): string {
  if (protocol === 'icmpv6') return `icmpv6 type ${port}`;
  const [source, field] = forwarded
    ? [`${family === 6 ? 'ip6' : 'ip'} saddr ${forwarded.from} `, 'sport']
    : ['', 'dport'];
  const what =
    port === null
      ? `meta l4proto ${PROTOCOL_NUMBERS[protocol] ?? protocol}`
      : `${protocol} ${field} ${formatRange(port, lastPort)}`;
  return `${source}${what}`;
}

function formatRange(first: number, last = first, to = '-'): string {
  return first === last ? String(first) : `${first}${to}${last}`;
}

function unique(lines: readonly string[]): string[] {
  return [...new Set(lines)];
}

function describeTraffic({ protocol, port, lastPort, interface: ingress, forwarded, purpose }: InboundTraffic): string {
  if (protocol === 'icmpv6') return `ICMPv6 type ${port} (${purpose})`;
  const number = PROTOCOL_NUMBERS[protocol];
  if (number !== undefined) return `protocol ${number} (${purpose})`;
  const what = port === null ? protocol : `${protocol} port ${formatRange(port, lastPort, '–')}`;
  if (forwarded) return `forwarded traffic from ${forwarded.from} ${what} (${purpose})`;
  return `${what}${ingress === undefined ? '' : ` on ${ingress}`} (${purpose})`;
}
