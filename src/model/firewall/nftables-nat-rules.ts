/** Parses the NAT rules in the output of `nft -j list table` (libnftables-json(5)). */
import { parseAddress } from '../address.ts';
import type { NatCondition, NatMatch, NatRule, NatTable } from './nat-rule.ts';
import {
  FAMILIES,
  getObject,
  getSetElements,
  isObject,
  type Json,
  parseItems,
  parseRanges,
  toObjectList,
} from './nftables-json.ts';
import { normalizeProtocol } from './packet-filter.ts';

/** The elements of the table's named sets and maps, by reference such as `@ports`. */
export type NamedSets = ReadonlyMap<unknown, unknown>;

const UNKNOWN: NatCondition = { field: 'unknown', isNegated: false };
/** Statements other than comparisons that restrict a rule to some packets. `xt` is a match of iptables-nft. */
const LIMITING_STATEMENTS = ['limit', 'quota', 'meter', 'xt'];

/** Stands for elements that were not listed. It compares as unknown, and as a map it may translate. */
const UNKNOWN_ELEMENTS = [[null, { dnat: { addr: {} } }]];

/** @param hasElements - false for the output of `nft --terse`, which omits the elements of sets */
export function listNamedSets(items: readonly Json[], hasElements: boolean): NamedSets {
  const sets = toObjectList(items.map((item) => item['set'] ?? item['map']));
  return new Map(sets.map((set) => [`@${set['name']}`, hasElements ? (set['elem'] ?? []) : UNKNOWN_ELEMENTS]));
}

export function parseNftablesNat(text: string, hasElements: boolean): NatTable[] {
  const items = parseItems(text);
  const list = (kind: string): Json[] => items.map((item) => getObject(item, kind)).filter(isObject);
  const sets = listNamedSets(items, hasElements);
  const rules = Map.groupBy(list('rule'), (rule) => String(rule['chain']));
  const chains = Object.fromEntries(
    [...rules].map(([name, own]) => [name, own.flatMap((rule) => parseRule(rule, sets))]),
  );
  return list('chain')
    .filter((chain) => chain['type'] === 'nat' && chain['hook'] === 'prerouting')
    .map((chain) => ({
      program: 'nft',
      table: `${chain['family']} ${chain['table']}`,
      families: FAMILIES[String(chain['family'])] ?? [],
      base: String(chain['name']),
      chains,
    }));
}

/** Parses one rule. Returns one NatRule for each entry of a verdict map, and none for a rule without a verdict. */
function parseRule(rule: Json, sets: NamedSets): NatRule[] {
  const conditions: NatCondition[] = [];
  const place = `table ${rule['family']} ${rule['table']}, chain ${rule['chain']}, handle ${rule['handle']}`;
  for (const statement of toObjectList(rule['expr'])) {
    const verdictMap = getObject(statement, 'vmap');
    const verdict = parseVerdict(statement);
    if (verdict !== null) {
      const addressMap = getObject(getObject(getObject(statement, 'dnat'), 'addr'), 'map');
      const keys =
        addressMap &&
        parseComparison(
          addressMap['key'],
          '==',
          listPairs(addressMap, sets).map(([key]) => key),
        );
      return [
        {
          text: `${place}${describeTranslation(statement)}`,
          conditions: [...conditions, ...(keys ?? [])],
          verdict,
          ...parseTarget(statement),
        },
      ];
    }
    if (verdictMap !== undefined)
      return listPairs(verdictMap, sets).flatMap(([key, value]) => {
        const chosen = isObject(value) ? parseVerdict(value) : null;
        const all = [...conditions, ...parseComparison(verdictMap['key'], '==', [key])];
        return chosen === null ? [] : [{ text: place, conditions: all, verdict: chosen }];
      });
    conditions.push(...parseNftablesConditions(statement, sets));
  }
  return [];
}

export function parseNftablesConditions(statement: Json, sets: NamedSets): NatCondition[] {
  const match = getObject(statement, 'match');
  if (match !== undefined) return parseComparison(match['left'], match['op'], listElements(match['right'], sets));
  return LIMITING_STATEMENTS.some((name) => name in statement) ? [UNKNOWN] : [];
}

function parseVerdict(statement: Json): NatRule['verdict'] | null {
  if ('dnat' in statement || 'redirect' in statement) return 'translate';
  if ('return' in statement) return 'return';
  if ('accept' in statement || 'drop' in statement) return 'end';
  const to = (getObject(statement, 'jump') ?? getObject(statement, 'goto'))?.['target'];
  return typeof to === 'string' ? { to, returns: 'jump' in statement } : null;
}

function parseTarget(statement: Json): Pick<NatRule, 'target'> {
  if (!('dnat' in statement || 'redirect' in statement)) return {};
  const { addr, port } = getObject(statement, 'dnat') ?? getObject(statement, 'redirect') ?? {};
  const address = typeof addr === 'string' ? parseAddress(addr) : undefined;
  if (addr !== undefined && address === undefined) return {};
  return { target: { ...(address && { address }), ...(typeof port === 'number' && { port }) } };
}

function describeTranslation(statement: Json): string {
  if ('redirect' in statement) return ': redirect';
  const address = getObject(statement, 'dnat')?.['addr'];
  return typeof address === 'string' ? `: dnat to ${address}` : '';
}

function listElements(right: unknown, sets: NamedSets): readonly unknown[] {
  return getSetElements(sets.get(right) ?? right);
}

function listPairs(map: Json, sets: NamedSets): unknown[][] {
  return listElements(map['data'], sets).filter((pair) => Array.isArray(pair));
}

function parseComparison(left: unknown, operator: unknown, elements: readonly unknown[]): NatCondition[] {
  if (operator !== '==' && operator !== 'in' && operator !== '!=') return [UNKNOWN];
  const concatenated = isObject(left) ? left['concat'] : undefined;
  if (Array.isArray(concatenated) && operator !== '!=') {
    // Each field of a concatenation is compared separately. If the set has several elements, this also accepts
    // combinations of values that are not in the set, so an unknown condition is added.
    const column = (index: number) =>
      elements.map((element) => (element as { concat?: unknown[] } | null)?.concat?.[index]);
    const fields = concatenated.flatMap((field, index) => parseComparison(field, '==', column(index)));
    return elements.length > 1 ? [...fields, UNKNOWN] : fields;
  }
  const header = getObject(left, 'payload')?.['protocol'];
  return [...listImpliedConditions(header), { ...parseMatch(left, elements), isNegated: operator === '!=' }];
}

/** A comparison with a header field also requires that the packet has this header. */
function listImpliedConditions(header: unknown): NatCondition[] {
  if (typeof header !== 'string' || header === 'th' || header === 'ether') return [];
  if (header === 'ip' || header === 'ip6')
    return [{ field: 'family', values: [header === 'ip' ? 'ipv4' : 'ipv6'], isNegated: false }];
  return [{ field: 'protocol', values: [header], isNegated: false }];
}

const FIELDS: Readonly<Record<string, Extract<NatMatch, { values: unknown }>['field']>> = {
  'payload daddr': 'destination',
  'payload protocol': 'protocol',
  'payload nexthdr': 'protocol',
  'meta l4proto': 'protocol',
  'meta iif': 'interface',
  'meta iifname': 'interface',
  'meta nfproto': 'family',
  'fib type daddr': 'destination-type',
  'ct state': 'state',
};

function parseMatch(left: unknown, elements: readonly unknown[]): NatMatch {
  const name = nameExpression(left);
  const ranges = name === 'payload dport' ? parseRanges(elements) : null;
  if (ranges !== null) return { field: 'port', ranges };
  const field = FIELDS[name];
  const values = elements.flatMap((element) => formatElement(element) ?? []);
  if (field === undefined || values.length < elements.length) return { field: 'unknown' };
  return { field, values: field === 'protocol' ? values.map(normalizeProtocol) : values };
}

function nameExpression(left: unknown): string {
  const [payload, fib] = [getObject(left, 'payload'), getObject(left, 'fib')];
  if (payload !== undefined) return payload['protocol'] === 'ether' ? '' : `payload ${payload['field']}`;
  if (fib !== undefined) return `fib ${fib['result']} ${[fib['flags']].flat()[0]}`;
  const kind = ['meta', 'ct'].find((candidate) => getObject(left, candidate) !== undefined) ?? '';
  return `${kind} ${getObject(left, kind)?.['key']}`;
}

function formatElement(element: unknown): string | undefined {
  if (typeof element === 'string' || typeof element === 'number') return String(element);
  const prefix = getObject(element, 'prefix');
  if (prefix !== undefined) return `${prefix['addr']}/${prefix['len']}`;
  const range = isObject(element) ? element['range'] : undefined;
  return Array.isArray(range) ? range.join('-') : undefined;
}
