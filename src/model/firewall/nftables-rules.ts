/** Parses a table from the output of `nft -j list table` (libnftables-json(5)). */
import { parseMatch } from './nftables-conditions.ts';
import { FAMILIES, getObject, getSetElements, isObject, type Json, parseItems, toObjectList } from './nftables-json.ts';
import { type Condition, type FilterRule, type PacketFilter, UNKNOWN_CONDITION } from './packet-filter.ts';

/** Statements that have neither a verdict nor a match condition. */
const NEUTRAL_STATEMENTS = new Set(['counter', 'log', 'ct helper', 'mangle']);

const HOOKS: Readonly<Record<string, PacketFilter['hook']>> = { prerouting: 'raw', forward: 'forward' };

/** The elements of a table's named sets and maps, by `@name`. A set whose elements are not known has no entry. */
type NamedSets = ReadonlyMap<unknown, readonly unknown[]>;

/**
 * Parses the JSON of an nftables table into the filter for one base chain. Returns undefined if the text cannot be
 * parsed or the base chain does not exist.
 * @param hasElements - false for the output of `nft --terse`, which omits the elements of sets
 */
export function parseNftablesFilter(
  family: string,
  table: string,
  base: string,
  text: string,
  hasElements = true,
): PacketFilter | undefined {
  const items = parseItems(text);
  const families = FAMILIES[family];
  const declared = listItems(items, 'chain');
  const chain = declared.find((candidate) => candidate['name'] === base);
  if (families === undefined || chain === undefined) return undefined;
  const sets = hasElements ? listNamedSets(items) : new Map();
  const rules = Map.groupBy(listItems(items, 'rule'), (rule) => rule['chain']);
  const parseChain = (name: unknown): FilterRule[] =>
    (rules.get(name) ?? []).flatMap((rule) => parseRules(toObjectList(rule['expr']), sets));
  return {
    hook: HOOKS[String(chain['hook'])] ?? 'input',
    families,
    program: 'nft',
    table: `${family} ${table}`,
    base,
    drops: chain['policy'] === 'drop',
    chains: Object.fromEntries(declared.map(({ name }) => [name, parseChain(name)])),
  };
}

function listItems(items: readonly Json[], kind: string): readonly Json[] {
  return toObjectList(items.map((item) => item[kind]));
}

/**
 * Lists the named sets and maps. Dynamic sets, which rules fill as packets arrive, can change at any time and are
 * omitted.
 */
function listNamedSets(items: readonly Json[]): NamedSets {
  const sets = [...listItems(items, 'set'), ...listItems(items, 'map')];
  return new Map(
    sets
      .filter(({ flags }) => ![flags].flat().some((flag) => flag === 'dynamic' || flag === 'timeout'))
      .map(({ name, elem }) => [`@${name}`, Array.isArray(elem) ? elem : []]),
  );
}

/** Returns null for a named set whose elements are not known. */
function listElements(right: unknown, sets: NamedSets): readonly unknown[] | null {
  const isNamed = typeof right === 'string' && right.startsWith('@');
  return isNamed ? (sets.get(right) ?? null) : getSetElements(right);
}

/** An element with a comment or a counter is wrapped in an object. */
function unwrapElement(element: unknown): unknown {
  return getObject(element, 'elem')?.['val'] ?? element;
}

/**
 * Converts one nftables rule to one FilterRule per verdict. A verdict map gives several results, and a rule without a
 * verdict gives none.
 */
function parseRules(statements: readonly Json[], sets: NamedSets): FilterRule[] {
  const conditions: Condition[] = [];
  for (const statement of statements) {
    const verdict = parseVerdict(statement);
    if (verdict !== null) return [{ conditions, verdict }];
    const [map, match] = [getObject(statement, 'vmap'), getObject(statement, 'match')];
    if (map !== undefined) return parseVerdictMap(map, conditions, sets);
    if (match !== undefined) {
      const elements = listElements(match['right'], sets)?.map(unwrapElement) ?? null;
      conditions.push(...parseMatch(match['left'], String(match['op']), elements));
    } else if (!Object.keys(statement).every((name) => NEUTRAL_STATEMENTS.has(name)))
      conditions.push(UNKNOWN_CONDITION);
  }
  return [];
}

function parseVerdict(statement: Json): FilterRule['verdict'] | null {
  for (const verdict of ['accept', 'drop', 'return', 'notrack'] as const) if (verdict in statement) return verdict;
  if ('reject' in statement) return 'drop';
  const [jump, goto] = [getObject(statement, 'jump'), getObject(statement, 'goto')];
  const to = (jump ?? goto)?.['target'];
  if (typeof to === 'string') return { to, returns: jump !== undefined };
  // nft before 1.0.6 prints every iptables extension as `"xt": null`, whether it is a match or a target.
  const isIptablesTarget = getObject(statement, 'xt')?.['type'] === 'target';
  return 'queue' in statement || 'synproxy' in statement || isIptablesTarget ? 'unknown' : null;
}

function parseVerdictMap(map: Json, conditions: readonly Condition[], sets: NamedSets): FilterRule[] {
  const pairs = listElements(map['data'], sets);
  if (pairs === null) return [{ conditions: [...conditions, UNKNOWN_CONDITION], verdict: 'unknown' }];
  return pairs.flatMap((pair): FilterRule[] => {
    const [key, statement] = Array.isArray(pair) ? pair : [];
    const verdict = isObject(statement) ? parseVerdict(statement) : null;
    const own = parseMatch(map['key'], '==', [unwrapElement(key)]);
    return verdict === null ? [] : [{ conditions: [...conditions, ...own], verdict }];
  });
}
