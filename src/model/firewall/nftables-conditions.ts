/** Converts the match expressions of nftables rules to conditions (libnftables-json(5)). */
import { type AddressRange, parseAddressRange } from '../address.ts';
import { getObject, isObject, parseRanges } from './nftables-json.ts';
import {
  type Condition,
  type NameField,
  normalizeProtocol,
  type RangeField,
  requireAll,
  UNKNOWN_CONDITION,
} from './packet-filter.ts';

/** The values that a match compares with, or null if they are not known. */
type Elements = readonly unknown[] | null;

const TRANSPORTS = new Set(['tcp', 'udp', 'udplite', 'sctp', 'dccp', 'icmp', 'icmpv6', 'igmp', 'esp', 'ah']);
const FAMILY_NAMES: Readonly<Record<string, string>> = { ip: 'ipv4', ip6: 'ipv6' };
const TCP_FLAGS = ['fin', 'syn', 'rst', 'psh', 'ack', 'urg', 'ecn', 'cwr'];

/** nft's names for ICMP types and codes. The others are omitted, because the traffic that lvsctl checks has none. */
const ICMP_NAMES: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'icmp type': { 'destination-unreachable': 3 },
  'icmp code': { 'frag-needed': 4 },
  'icmpv6 type': { 'packet-too-big': 2, 'nd-neighbor-solicit': 135, 'nd-neighbor-advert': 136 },
  'icmpv6 code': { 'no-route': 0 },
};

const NAME_FIELDS: Readonly<Record<string, NameField>> = {
  'meta iif': 'inInterface',
  'meta iifname': 'inInterface',
  'meta oif': 'outInterface',
  'meta oifname': 'outInterface',
  'meta nfproto': 'family',
  'meta l4proto': 'protocol',
  'ip protocol': 'protocol',
  'ip6 nexthdr': 'protocol',
  'ct state': 'state',
  'fib daddr type': 'destinationType',
};

const RANGE_FIELDS: Readonly<Record<string, RangeField>> = {
  'th sport': 'sourcePort',
  'th dport': 'destinationPort',
  'ip ttl': 'hopLimit',
  'ip6 hoplimit': 'hopLimit',
};

/** Returns the conditions of one match. A match on a header also implies the header's family or protocol. */
export function parseMatch(left: unknown, operator: string, elements: Elements): Condition[] {
  const masked = isObject(left) && Array.isArray(left['&']) ? left['&'] : undefined;
  const key = describeExpression(masked?.[0] ?? left);
  const [header = ''] = key.split(' ');
  const isComparison = ['==', '!=', 'in'].includes(operator);
  const condition =
    key === 'tcp flags'
      ? parseTcpFlags(masked?.[1], operator, elements)
      : isComparison && masked === undefined
        ? parseComparison(key, elements)
        : UNKNOWN_CONDITION;
  return [...listImpliedConditions(header), { isNegated: operator === '!=', ...condition }];
}

/** Returns the expression in the words of a rule, such as `tcp dport`. */
function describeExpression(expression: unknown): string {
  const [payload, fib] = [getObject(expression, 'payload'), getObject(expression, 'fib')];
  if (payload !== undefined) return `${payload['protocol']} ${payload['field']}`;
  if (fib !== undefined) return `fib ${[fib['flags']].flat().join('.')} ${fib['result']}`;
  const [meta, ct] = [getObject(expression, 'meta'), getObject(expression, 'ct')];
  if (meta !== undefined) return `meta ${meta['key']}`;
  return ct === undefined ? 'unknown' : `ct ${ct['key']}`;
}

function listImpliedConditions(header: string): Condition[] {
  const family = FAMILY_NAMES[header];
  if (family !== undefined) return [{ field: 'family', values: [family] }];
  return TRANSPORTS.has(header) ? [{ field: 'protocol', values: [header] }] : [];
}

function parseComparison(key: string, elements: Elements): Condition {
  const rangeField = RANGE_FIELDS[key.replace(/^(tcp|udp|sctp) /, 'th ')];
  if (rangeField !== undefined) return { field: rangeField, values: elements && parseRanges(elements) };
  const icmpNames = ICMP_NAMES[key];
  if (icmpNames !== undefined) {
    const numbers = elements?.flatMap((element) =>
      typeof element === 'string' ? (icmpNames[element] ?? []) : element,
    );
    return { field: key.endsWith('type') ? 'icmpType' : 'icmpCode', values: numbers ? parseRanges(numbers) : null };
  }
  if (!/^ip6? [sd]addr$/.test(key)) return parseNameComparison(key, elements);
  const values = elements && requireAll(elements.map(parseAddressElement));
  return { field: key.endsWith('saddr') ? 'source' : 'destination', values };
}

function parseNameComparison(key: string, elements: Elements): Condition {
  const names = elements && requireAll(elements.map((element) => (isObject(element) ? undefined : String(element))));
  const field = NAME_FIELDS[key];
  if (field === 'protocol') return { field, values: names?.map(normalizeProtocol) ?? null };
  if (field !== undefined) return { field, values: names };
  if (key === 'ct status' && names?.every((name) => /^[ds]nat$/.test(name))) return { field: 'state', values: names };
  if (key === 'meta pkttype' && !names?.includes('host')) return { field: 'destinationType', values: names };
  return UNKNOWN_CONDITION;
}

function parseAddressElement(element: unknown): AddressRange | undefined {
  const prefix = getObject(element, 'prefix');
  if (prefix !== undefined) return parseAddressRange(`${prefix['addr']}/${prefix['len']}`);
  const range = isObject(element) ? element['range'] : undefined;
  return parseAddressRange(Array.isArray(range) ? range.join('-') : String(element));
}

/** Understands `tcp flags syn`, `tcp flags == syn` and `tcp flags & (fin | syn) == syn`. */
function parseTcpFlags(mask: unknown, operator: string, elements: Elements): Condition {
  const values = elements?.length === 1 ? listFlags(elements[0]) : null;
  const masked = mask === undefined ? TCP_FLAGS : listFlags(mask);
  if (values === null || masked === null) return UNKNOWN_CONDITION;
  // `in` tests whether any of the flags is set.
  if (operator === 'in' && mask === undefined) return { field: 'tcpFlags', mask: values, values: [], isNegated: true };
  return ['==', '!=', 'in'].includes(operator) ? { field: 'tcpFlags', mask: masked, values } : UNKNOWN_CONDITION;
}

function listFlags(expression: unknown): string[] | null {
  if (typeof expression === 'string') return [expression];
  if (typeof expression === 'number') return TCP_FLAGS.filter((_flag, bit) => expression & (1 << bit));
  const parts = isObject(expression) ? expression['|'] : expression;
  const flags = Array.isArray(parts) ? requireAll(parts.map((part) => listFlags(part) ?? undefined)) : null;
  return flags?.flat() ?? null;
}
