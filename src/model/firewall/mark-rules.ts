/** Parses the firewall rules that mark incoming packets, which select the traffic of an IPVS service on a mark. */
import { parseIptablesConditions } from './iptables-nat-rules.ts';
import { parseOptions, splitWords } from './iptables-rules.ts';
import type { NatCondition } from './nat-rule.ts';
import { getObject, isObject, type Json, parseItems, toObjectList } from './nftables-json.ts';
import { listNamedSets, type NamedSets, parseNftablesConditions } from './nftables-nat-rules.ts';

export interface MarkRule {
  /** Identifies the rule in messages. */
  readonly text: string;
  readonly mark: number;
  readonly conditions: readonly NatCondition[];
}

interface ChainRule {
  readonly chain: string;
  readonly text: string;
  readonly conditions: readonly NatCondition[];
  /** The mark that the rule sets, or the name of the chain that it jumps to. */
  readonly action: number | string;
}

/** IPVS sees a packet after the prerouting and input hooks. */
const HOOKS: readonly unknown[] = ['prerouting', 'input'];
/** The kernel's limit for nested jumps (NFT_JUMP_STACK_SIZE). */
const MAX_JUMPS = 16;

function collectMarks(
  rules: readonly ChainRule[],
  start: string,
  outer: readonly NatCondition[] = [],
  depth = 0,
): MarkRule[] {
  return rules
    .filter(({ chain }) => chain === start && depth <= MAX_JUMPS)
    .flatMap(({ text, action, conditions: own }) => {
      const conditions = [...outer, ...own];
      return typeof action === 'number'
        ? [{ text, mark: action, conditions }]
        : collectMarks(rules, action, conditions, depth + 1);
    });
}

/** @param lines - the output of `iptables -t mangle -S` */
export function parseIptablesMarks(lines: readonly string[]): MarkRule[] {
  const rules = lines.flatMap((text): ChainRule[] => {
    const [command, chain = '', ...words] = splitWords(text);
    const options = parseOptions(words);
    const at = options.findIndex(({ option }) => option === '-j' || option === '-g');
    const target = options[at]?.values[0];
    if (command !== '-A' || target === undefined) return [];
    // iptables prints every form of the MARK target as `--set-xmark VALUE/MASK`.
    const action = target === 'MARK' ? Number.parseInt(options[at + 1]?.values[0] ?? '', 16) : target;
    return [{ chain, text, action, conditions: parseIptablesConditions(options.slice(0, at)) }];
  });
  return ['PREROUTING', 'INPUT'].flatMap((chain) => collectMarks(rules, chain));
}

/** @param text - the output of `nft -j list table` */
export function parseNftablesMarks(text: string, hasElements: boolean): MarkRule[] {
  const items = parseItems(text);
  const list = (kind: string): Json[] => items.map((item) => getObject(item, kind)).filter(isObject);
  const sets = listNamedSets(items, hasElements);
  const rules = list('rule').flatMap((rule) => parseNftablesRule(rule, sets));
  return list('chain')
    .filter((chain) => HOOKS.includes(chain['hook']))
    .flatMap((chain) => collectMarks(rules, String(chain['name'])));
}

function parseNftablesRule(rule: Json, sets: NamedSets): ChainRule[] {
  const chain = String(rule['chain']);
  const text = `table ${rule['family']} ${rule['table']}, chain ${chain}, handle ${rule['handle']}`;
  const statements = toObjectList(rule['expr']);
  return statements.flatMap((statement, index) => {
    const change = getObject(statement, 'mangle');
    const setsMark = getObject(getObject(change, 'key'), 'meta')?.['key'] === 'mark';
    const jump = getObject(statement, 'jump') ?? getObject(statement, 'goto');
    const action = setsMark ? Number(change?.['value']) : jump?.['target'];
    if (typeof action !== 'number' && typeof action !== 'string') return [];
    const conditions = statements.slice(0, index).flatMap((earlier) => parseNftablesConditions(earlier, sets));
    return [{ chain, text, action, conditions }];
  });
}
