/** Whether what packets to a host, or through it, meet lets in what LVS needs; judged from what the rules plainly say. Pure. */
import type { Inbound } from '../desired/desired-host.ts';
import type { FilterRule, PacketFilter } from '../facts/packet-filter.ts';

/** Who jumps deeper than that is not followed. */
const DEEPEST = 16;

const NUMBERS: Readonly<Record<string, string>> = { vrrp: '112', ipip: '4', ipv6: '41', gre: '47' };

export interface Blocked {
  readonly need: Inbound;
  /** What drops it is a rule for what connection tracking does not know. */
  readonly asInvalid: boolean;
}

/**
 * The needs that a filter drops. A rule that accepts only from some source or interface is taken to accept, one that drops only
 * such is passed over, and so is what is not understood: no false alarm, at the price of missing some.
 */
export function blockedBy(filter: PacketFilter, inbound: readonly Inbound[]): Blocked[] {
  return inbound
    .filter(
      ({ family, passing }) =>
        filter.families.includes(family) && (filter.hook === 'forward') === (passing !== undefined),
    )
    .flatMap((need): Blocked[] => {
      if (need.halfSeen && fateIn(filter, filter.base, need, 'invalid') === 'dropped')
        return [{ need, asInvalid: true }];
      const fate = fateIn(filter, filter.base, need, 'new') ?? (filter.drops ? 'dropped' : 'accepted');
      return fate === 'dropped' ? [{ need, asInvalid: false }] : [];
    });
}

type Fate = 'accepted' | 'dropped';
const FATES = { accept: 'accepted', drop: 'dropped', return: null } as const;

/** What becomes of the first packet, or of one that is called INVALID, in a chain; null: it does not say. */
function fateIn(filter: PacketFilter, chain: string, need: Inbound, state: 'new' | 'invalid', depth = 0): Fate | null {
  const rules = filter.chains[chain];
  if (rules === undefined || depth > DEEPEST) return 'accepted';
  const fateBy = ({ verdict }: FilterRule): Fate | null =>
    typeof verdict === 'string' ? FATES[verdict] : fateIn(filter, verdict.to, need, state, depth + 1);
  // What some have returned before drops only the others.
  let ofDrop: Fate | null = 'dropped';
  for (const rule of rules.filter((one) => concerns(one, need, state))) {
    const fate = fateBy(rule);
    if (fate === 'accepted') return fate;
    if (fate === 'dropped' && !rule.isNarrow && isMeant(rule, state)) return ofDrop;
    if (endsChain(rule)) return null;
    if (rule.verdict === 'return') ofDrop = null;
  }
  return null;
}

function endsChain({ verdict, isNarrow }: FilterRule): boolean {
  return !isNarrow && (typeof verdict === 'string' ? verdict === 'return' : !verdict.returns);
}

/** What drops everything is judged by the first packet: only a rule for INVALID singles those out. */
function isMeant({ verdict, states }: FilterRule, state: 'new' | 'invalid'): boolean {
  return state === 'new' || states !== null || verdict !== 'drop';
}

function concerns(rule: FilterRule, need: Inbound, state: string): boolean {
  const { families, protocols, ports, states } = rule;
  const { family, protocol, port, passing } = need;
  return (
    comesBy(rule, need) &&
    (families === null || families.includes(family)) &&
    (states === null || states.includes(state)) &&
    (protocols === null || protocols.includes(protocol)) &&
    (ports === null ||
      (passing === undefined && (port === null || ports.some(([first, last]) => first <= port && port <= last))))
  );
}

/** A rule for another interface than the one that it comes in by is none for it. */
function comesBy({ interface: asked }: FilterRule, { interface: one, passing }: Inbound): boolean {
  const on = passing?.interfaces ?? (one === undefined ? [] : [one]);
  if (asked === null || on.length === 0) return true;
  return on.some((name) => (/[+*]$/.test(asked) ? name.startsWith(asked.slice(0, -1)) : name === asked));
}

/** The same as a person would open them. */
export function blockedWords(blocked: readonly Blocked[]): string[] {
  return unique(
    blocked.map(({ need, asInvalid }) =>
      asInvalid ? `${wordsOf(need)} before the rule that drops INVALID` : wordsOf(need),
    ),
  );
}

/** The same as commands that a person may paste. At the head of the chain, so before whatever drops it. */
export function openingCommands(filter: PacketFilter, blocked: readonly Blocked[]): string[] {
  const { program, table, base } = filter;
  const before = program === 'nft' ? `nft insert rule ${table} ${base}` : `${program} -I ${base}`;
  return openingRules(filter, blocked).map((rule) => `${before} ${rule}`);
}

/** The same as rules, in the words of the filter's program. */
export function openingRules({ program }: PacketFilter, blocked: readonly Blocked[]): string[] {
  return unique(
    blocked.map(({ need }) => (program === 'nft' ? `${nftMatch(need)} accept` : `${iptablesMatch(need)} -j ACCEPT`)),
  );
}

function iptablesMatch({ protocol, port, lastPort, passing }: Inbound): string {
  if (protocol === 'icmpv6') return `-p ipv6-icmp --icmpv6-type ${port}`;
  const [source, option] = passing ? [`-s ${passing.from} `, '--sport'] : ['', '--dport'];
  const ports = port === null ? '' : ` ${option} ${rangeOf(port, lastPort, ':')}`;
  return `${source}-p ${NUMBERS[protocol] ?? protocol}${ports}`;
}

function nftMatch({ family, protocol, port, lastPort, passing }: Inbound): string {
  if (protocol === 'icmpv6') return `icmpv6 type ${port}`;
  const [source, field] = passing ? [`${family === 6 ? 'ip6' : 'ip'} saddr ${passing.from} `, 'sport'] : ['', 'dport'];
  const what =
    port === null ? `meta l4proto ${NUMBERS[protocol] ?? protocol}` : `${protocol} ${field} ${rangeOf(port, lastPort)}`;
  return `${source}${what}`;
}

function rangeOf(first: number, last = first, to = '-'): string {
  return first === last ? String(first) : `${first}${to}${last}`;
}

function unique(lines: readonly string[]): string[] {
  return [...new Set(lines)];
}

function wordsOf({ protocol, port, lastPort, interface: on, passing, purpose }: Inbound): string {
  if (protocol === 'icmpv6') return `ICMPv6 type ${port} (${purpose})`;
  const number = NUMBERS[protocol];
  if (number !== undefined) return `protocol ${number} (${purpose})`;
  const what = port === null ? protocol : `${protocol} port ${rangeOf(port, lastPort, '–')}`;
  if (passing) return `what ${passing.from} sends from ${what} through this host (${purpose})`;
  return `${what}${on === undefined ? '' : ` by ${on}`} (${purpose})`;
}
