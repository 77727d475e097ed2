/** Parses a table from the output of `nft -j list table` (libnftables-json(5)). */
import type { Family } from '../../../model/address.ts';
import { type FilterRule, MATCH_ALL, normalizeProtocol, type PacketFilter, type PortRange } from './packet-filter.ts';

export const FAMILIES: Readonly<Record<string, readonly Family[]>> = { ip: [4], ip6: [6], inet: [4, 6] };
const TRANSPORTS = new Set(['tcp', 'udp', 'udplite', 'sctp', 'dccp', 'icmp', 'icmpv6', 'igmp', 'esp']);

/** nft's names for the neighbour discovery types (RFC 4861 section 4). */
const ICMPV6_TYPES: Readonly<Record<string, number>> = { 'nd-neighbor-solicit': 135, 'nd-neighbor-advert': 136 };

/** Statements that have neither a verdict nor a match condition. */
const NEUTRAL_STATEMENTS = new Set(['counter', 'log', 'ct helper', 'meter', 'mangle', 'notrack']);

export type Json = Readonly<Record<string, unknown>>;
type RuleConditions = Partial<Omit<FilterRule, 'verdict'>>;

/**
 * Parses the JSON of an nftables table into the filter for one base chain. Returns undefined if the text cannot be
 * parsed or the base chain does not exist.
 */
export function parseNftablesFilter(
  family: string,
  table: string,
  base: string,
  text: string,
): PacketFilter | undefined {
  const items = parseItems(text);
  const families = FAMILIES[family];
  const chain = items.map((item) => getObject(item, 'chain')).find((candidate) => candidate?.['name'] === base);
  if (families === undefined || chain === undefined) return undefined;
  const chains: Record<string, FilterRule[]> = {};
  for (const item of items) {
    const [name, rule] = [getObject(item, 'chain')?.['name'], getObject(item, 'rule')];
    if (typeof name === 'string') chains[name] ??= [];
    const ruleChain = rule?.['chain'];
    if (typeof ruleChain === 'string')
      chains[ruleChain] = [...(chains[ruleChain] ?? []), ...parseRules(toObjectList(rule?.['expr']))];
  }
  const hook = chain['hook'] === 'forward' ? 'forward' : 'input';
  return {
    hook,
    families,
    program: 'nft',
    table: `${family} ${table}`,
    base,
    drops: chain['policy'] === 'drop',
    chains,
  };
}

export function parseItems(text: string): readonly Json[] {
  try {
    return toObjectList((JSON.parse(text) as Json)['nftables']);
  } catch {
    return [];
  }
}

/**
 * Converts one nftables rule to one FilterRule per verdict. A verdict map gives several results, and a rule without a
 * verdict gives none.
 */
function parseRules(statements: readonly Json[]): FilterRule[] {
  let conditions: RuleConditions = {};
  for (const statement of statements) {
    const verdict = parseVerdict(statement);
    if (verdict !== null) return [{ ...MATCH_ALL, ...conditions, verdict }];
    const map = getObject(statement, 'vmap');
    if (map !== undefined) return parseVerdictMap(map, conditions);
    const match = getObject(statement, 'match');
    const more = match === undefined ? undefined : parseMatch(match);
    if (more === 'loopback') return [];
    if (more !== undefined) conditions = { ...conditions, ...more };
    else if (!Object.keys(statement).every((name) => NEUTRAL_STATEMENTS.has(name)))
      conditions = { ...conditions, isNarrow: true };
  }
  return [];
}

function parseVerdict(statement: Json): FilterRule['verdict'] | null {
  if ('accept' in statement) return 'accept';
  if ('return' in statement) return 'return';
  if ('drop' in statement || 'reject' in statement) return 'drop';
  const [jump, goto] = [getObject(statement, 'jump'), getObject(statement, 'goto')];
  const to = (jump ?? goto)?.['target'];
  if (typeof to === 'string') return { to, returns: jump !== undefined };
  // `queue` passes the packet to a userspace program, which is assumed to accept it.
  return 'queue' in statement ? 'accept' : null;
}

/**
 * Converts an nftables verdict map to one rule per entry. If the map is keyed by `ct state`, each rule gets its
 * connection state as a condition. Other keys are not interpreted, so their rules are only marked as having an unknown
 * condition.
 */
function parseVerdictMap(map: Json, conditions: RuleConditions): FilterRule[] {
  const isState = getObject(getObject(map, 'key'), 'ct')?.['key'] === 'state';
  const pairs = getObject(map, 'data')?.['set'];
  if (!Array.isArray(pairs)) return [{ ...MATCH_ALL, ...conditions, isNarrow: true, verdict: 'accept' }];
  return pairs.flatMap((pair: unknown): FilterRule[] => {
    const [key, statement] = Array.isArray(pair) ? pair : [];
    const verdict = isObject(statement) ? parseVerdict(statement) : null;
    if (verdict === null) return [];
    const more: RuleConditions = isState && typeof key === 'string' ? { states: [key] } : { isNarrow: true };
    return [{ ...MATCH_ALL, ...conditions, ...more, verdict }];
  });
}

/**
 * Parses the match expression of an nftables rule into conditions. Returns undefined if the expression is not
 * supported.
 */
function parseMatch(match: Json): RuleConditions | 'loopback' | undefined {
  const [left, right] = [match['left'], match['right']];
  if (match['op'] !== '==' && match['op'] !== 'in') return undefined;
  const [meta, payload] = [getObject(left, 'meta')?.['key'], getObject(left, 'payload')];
  if (meta === 'iif' || meta === 'iifname') return parseInterfaceMatch(right);
  if (meta === 'l4proto') return { protocols: parseValues(right)?.map(normalizeProtocol) ?? null };
  if (meta === 'nfproto') return { families: right === 'ipv6' ? [6] : [4] };
  if (getObject(left, 'ct')?.['key'] === 'state') return { states: parseValues(right)?.map(String) ?? null };
  return payload === undefined ? undefined : parsePayloadMatch(`${payload['protocol']} ${payload['field']}`, right);
}

function parseInterfaceMatch(right: unknown): RuleConditions | 'loopback' | undefined {
  if (right === 'lo') return 'loopback';
  return typeof right === 'string' && !isReference(right) ? { isNarrow: true, interface: right } : undefined;
}

function parsePayloadMatch(headerField: string, right: unknown): RuleConditions | undefined {
  if (headerField === 'ip protocol')
    return { families: [4], protocols: parseValues(right)?.map(normalizeProtocol) ?? null };
  if (headerField === 'ip6 nexthdr')
    return { families: [6], protocols: parseValues(right)?.map(normalizeProtocol) ?? null };
  if (headerField === 'icmpv6 type') return { protocols: ['icmpv6'], ports: parseRanges(right, ICMPV6_TYPES) };
  if (headerField === 'th dport') return { ports: parseRanges(right) };
  const [protocol = '', field] = headerField.split(' ');
  const isPort = field === 'dport' && ['tcp', 'udp', 'sctp'].includes(protocol);
  if (isPort) return { protocols: [protocol], ports: parseRanges(right) };
  return parseHeaderMatch(protocol);
}

/**
 * Returns the conditions implied by an nftables match on a protocol header. For example, a match on a TCP header field
 * implies that the rule applies only to TCP packets.
 */
function parseHeaderMatch(protocol: string): RuleConditions | undefined {
  const families = FAMILIES[protocol];
  if (families !== undefined) return { isNarrow: true, families };
  return TRANSPORTS.has(protocol) ? { isNarrow: true, protocols: [protocol] } : undefined;
}

/**
 * Parses the right-hand side of an nftables match as numeric ranges. Returns null if the values are unknown, as with a
 * named set.
 * @param names - the numbers of the symbolic values that matter to lvsctl, such as ICMPv6 type names. Symbolic values
 * that are not listed are skipped.
 */
export function parseRanges(right: unknown, names?: Readonly<Record<string, number>>): readonly PortRange[] | null {
  const elements = getSetElements(right).filter(
    (candidate) => names === undefined || typeof candidate !== 'string' || isKnownName(candidate, names),
  );
  const ranges = elements.map((element): PortRange | undefined => {
    const range = isObject(element) ? element['range'] : undefined;
    const [first, last] = (Array.isArray(range) ? range : [element, element]).map((item: unknown) =>
      typeof item === 'string' ? names?.[item] : item,
    );
    return typeof first === 'number' && typeof last === 'number' ? [first, last] : undefined;
  });
  return ranges.includes(undefined) ? null : ranges.filter((range) => range !== undefined);
}

function isKnownName(word: string, names: Readonly<Record<string, number>>): boolean {
  return word.startsWith('@') || word in names;
}

/**
 * Parses the values that a match compares with. Returns null if the values include a named set, because its content is
 * unknown.
 */
function parseValues(right: unknown): readonly (string | number)[] | null {
  const elements = getSetElements(right);
  if (elements.some(isReference)) return null;
  return elements.filter((element) => typeof element === 'string' || typeof element === 'number');
}

export function getSetElements(right: unknown): readonly unknown[] {
  const set = isObject(right) ? right['set'] : right;
  return Array.isArray(set) ? set : [set ?? right];
}

/** Detects a named set such as `@ports`. */
function isReference(value: unknown): boolean {
  return typeof value === 'string' && value.startsWith('@');
}

export function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function getObject(value: unknown, name: string): Json | undefined {
  const found = isObject(value) ? value[name] : undefined;
  return isObject(found) ? found : undefined;
}

export function toObjectList(value: unknown): readonly Json[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}
