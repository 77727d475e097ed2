/** Whether what packets to a host, or through it, meet lets in what LVS needs; judged from what the rules plainly say. Pure. */
import type { InboundTraffic } from '../desired/desired-host.ts';
import type { FilterRule, PacketFilter } from '../facts/packet-filter.ts';

/** Who jumps deeper than that is not followed. */
const MAX_JUMP_DEPTH = 16;

const PROTOCOL_NUMBERS: Readonly<Record<string, string>> = { vrrp: '112', ipip: '4', ipv6: '41', gre: '47' };

export interface BlockedTraffic {
  readonly need: InboundTraffic;
  /** What drops it is a rule for what connection tracking does not know. */
  readonly asInvalid: boolean;
}

/**
 * The needs that a filter drops. A rule that accepts only from some source or interface is taken to accept, one that drops only
 * such is passed over, and so is what is not understood: no false alarm, at the price of missing some.
 */
export function findBlockedTraffic(filter: PacketFilter, inbound: readonly InboundTraffic[]): BlockedTraffic[] {
  return inbound
    .filter(
      ({ family, passing }) =>
        filter.families.includes(family) && (filter.hook === 'forward') === (passing !== undefined),
    )
    .flatMap((need): BlockedTraffic[] => {
      if (need.halfSeen && evaluateChain(filter, filter.base, need, 'invalid') === 'dropped')
        return [{ need, asInvalid: true }];
      const result = evaluateChain(filter, filter.base, need, 'new') ?? (filter.drops ? 'dropped' : 'accepted');
      return result === 'dropped' ? [{ need, asInvalid: false }] : [];
    });
}

type PacketResult = 'accepted' | 'dropped';
const VERDICT_RESULTS = { accept: 'accepted', drop: 'dropped', return: null } as const;

/** What becomes of the first packet, or of one that is called INVALID, in a chain; null: it does not say. */
function evaluateChain(
  filter: PacketFilter,
  chain: string,
  need: InboundTraffic,
  state: 'new' | 'invalid',
  depth = 0,
): PacketResult | null {
  const rules = filter.chains[chain];
  if (rules === undefined || depth > MAX_JUMP_DEPTH) return 'accepted';
  const evaluateRule = ({ verdict }: FilterRule): PacketResult | null =>
    typeof verdict === 'string' ? VERDICT_RESULTS[verdict] : evaluateChain(filter, verdict.to, need, state, depth + 1);
  // What some have returned before drops only the others.
  let resultOnDrop: PacketResult | null = 'dropped';
  for (const rule of rules.filter((ingress) => matchesTraffic(ingress, need, state))) {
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

/** What drops everything is judged by the first packet: only a rule for INVALID singles those out. */
function dropAppliesToState({ verdict, states }: FilterRule, state: 'new' | 'invalid'): boolean {
  return state === 'new' || states !== null || verdict !== 'drop';
}

function matchesTraffic(rule: FilterRule, need: InboundTraffic, state: string): boolean {
  const { families, protocols, ports, states } = rule;
  const { family, protocol, port, passing } = need;
  return (
    matchesInterface(rule, need) &&
    (families === null || families.includes(family)) &&
    (states === null || states.includes(state)) &&
    (protocols === null || protocols.includes(protocol)) &&
    (ports === null ||
      (passing === undefined && (port === null || ports.some(([first, last]) => first <= port && port <= last))))
  );
}

/** A rule for another interface than the one that it comes in by is none for it. */
function matchesInterface(
  { interface: pattern }: FilterRule,
  { interface: ingress, passing }: InboundTraffic,
): boolean {
  const interfaces = passing?.interfaces ?? (ingress === undefined ? [] : [ingress]);
  if (pattern === null || interfaces.length === 0) return true;
  return interfaces.some((name) => (/[+*]$/.test(pattern) ? name.startsWith(pattern.slice(0, -1)) : name === pattern));
}

/** The same as a person would open them. */
export function describeBlockedTraffic(blocked: readonly BlockedTraffic[]): string[] {
  return unique(
    blocked.map(({ need, asInvalid }) =>
      asInvalid ? `${describeTraffic(need)} before the rule that drops INVALID` : describeTraffic(need),
    ),
  );
}

/** The same as commands that a person may paste. At the head of the chain, so before whatever drops it. */
export function buildAcceptCommands(filter: PacketFilter, blocked: readonly BlockedTraffic[]): string[] {
  const { program, table, base } = filter;
  const before = program === 'nft' ? `nft insert rule ${table} ${base}` : `${program} -I ${base}`;
  return buildAcceptRules(filter, blocked).map((rule) => `${before} ${rule}`);
}

/** The same as rules, in the words of the filter's program. */
export function buildAcceptRules({ program }: PacketFilter, blocked: readonly BlockedTraffic[]): string[] {
  return unique(
    blocked.map(({ need }) =>
      program === 'nft' ? `${formatNftMatch(need)} accept` : `${formatIptablesMatch(need)} -j ACCEPT`,
    ),
  );
}

function formatIptablesMatch({ protocol, port, lastPort, passing }: InboundTraffic): string {
  if (protocol === 'icmpv6') return `-p ipv6-icmp --icmpv6-type ${port}`;
  const [source, option] = passing ? [`-s ${passing.from} `, '--sport'] : ['', '--dport'];
  const ports = port === null ? '' : ` ${option} ${formatRange(port, lastPort, ':')}`;
  return `${source}-p ${PROTOCOL_NUMBERS[protocol] ?? protocol}${ports}`;
}

function formatNftMatch({ family, protocol, port, lastPort, passing }: InboundTraffic): string {
  if (protocol === 'icmpv6') return `icmpv6 type ${port}`;
  const [source, field] = passing ? [`${family === 6 ? 'ip6' : 'ip'} saddr ${passing.from} `, 'sport'] : ['', 'dport'];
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

function describeTraffic({
  protocol,
  port,
  lastPort,
  interface: interfaces,
  passing,
  purpose,
}: InboundTraffic): string {
  if (protocol === 'icmpv6') return `ICMPv6 type ${port} (${purpose})`;
  const number = PROTOCOL_NUMBERS[protocol];
  if (number !== undefined) return `protocol ${number} (${purpose})`;
  const what = port === null ? protocol : `${protocol} port ${formatRange(port, lastPort, '–')}`;
  if (passing) return `what ${passing.from} sends from ${what} through this host (${purpose})`;
  return `${what}${interfaces === undefined ? '' : ` by ${interfaces}`} (${purpose})`;
}
