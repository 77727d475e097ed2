/** Parses the filter table from the output of `iptables -S` (iptables(8)). */
import type { Family } from '../../../model/address.ts';
import { type FilterRule, MATCH_ALL, normalizeProtocol, type PacketFilter, type PortRange } from './packet-filter.ts';

/**
 * The iptables targets that do not decide whether a packet is accepted. After such a target, evaluation continues with
 * the next rule or the chain policy.
 */
const NON_TERMINATING_TARGETS = new Set([
  'LOG',
  'NFLOG',
  'ULOG',
  'MARK',
  'CONNMARK',
  'CT',
  'SET',
  'TCPMSS',
  'AUDIT',
  'TRACE',
]);
const DROP_TARGETS = new Set(['DROP', 'REJECT', 'TARPIT']);

/** Match extensions that restrict nothing by themselves; only their options do. */
const NEUTRAL_MATCHES = new Set(['tcp', 'udp', 'sctp', 'icmp6', 'multiport', 'conntrack', 'state', 'comment']);

/**
 * Parses the output of `iptables -S` into the filter for one base chain. Returns undefined if the base chain does not
 * exist.
 * @param program - the command that printed the rules; `ip6tables` implies IPv6
 */
export function parseIptablesFilter(
  program: string,
  lines: readonly string[],
  base: 'INPUT' | 'FORWARD' = 'INPUT',
): PacketFilter | undefined {
  const policy = lines.flatMap((line) => (line.startsWith(`-P ${base} `) ? line.split(' ')[2] : undefined) ?? [])[0];
  if (policy === undefined) return undefined;
  const chains: Record<string, FilterRule[]> = { [base]: [] };
  for (const line of lines) {
    const [, chain, rest] = /^-[NA] (\S+)(.*)$/.exec(line) ?? [];
    if (chain === undefined) continue;
    chains[chain] = [...(chains[chain] ?? []), ...(line.startsWith('-A') ? parseRule(splitWords(rest ?? '')) : [])];
  }
  const families: readonly Family[] = [program.startsWith('ip6') ? 6 : 4];
  const hook = base === 'INPUT' ? 'input' : 'forward';
  return { hook, families, program, table: 'filter', base, drops: policy === 'DROP', chains };
}

/** Splits on whitespace, but keeps quoted comments and log prefixes together. */
export function splitWords(text: string): string[] {
  return text.match(/"(?:\\.|[^"\\])*"|\S+/g) ?? [];
}

/** Parses one iptables rule. Returns an empty array for a rule that has no verdict or applies only to loopback. */
function parseRule(words: readonly string[]): FilterRule[] {
  let conditions: RuleConditions = {};
  for (const { option, values, isNegated } of parseOptions(words)) {
    const [value = ''] = values;
    if (option === '-j' || option === '-g') {
      const verdict = parseVerdict(option, value);
      return verdict === null ? [] : [{ ...MATCH_ALL, ...conditions, verdict }];
    }
    if (option === '-i' && value === 'lo' && !isNegated) return [];
    conditions = { ...conditions, ...(isNegated ? NARROW : parseCondition(option, value)) };
  }
  return [];
}

type RuleConditions = Partial<Omit<FilterRule, 'verdict'>>;
const NARROW: RuleConditions = { isNarrow: true };

function parseCondition(option: string, value: string): RuleConditions {
  if (option === '-p') return { protocols: [normalizeProtocol(value)] };
  if (option === '-i') return { ...NARROW, interface: value };
  if (/^--dports?$|^--icmpv6-type$/.test(option)) return { ports: parsePorts(value) };
  if (/^--(ct)?state$/.test(option)) return { states: value.toLowerCase().split(',') };
  return option === '--comment' || (option === '-m' && NEUTRAL_MATCHES.has(value)) ? {} : NARROW;
}

export interface Option {
  readonly option: string;
  readonly values: string[];
  readonly isNegated: boolean;
}

/** Groups words such as `! -s 10.0.0.0/8 -p tcp …` into options. */
export function parseOptions(words: readonly string[]): Option[] {
  const options: Option[] = [];
  let isNegated = false;
  for (const word of words) {
    if (word === '!') isNegated = true;
    else if (word.startsWith('-')) {
      options.push({ option: word, values: [], isNegated });
      isNegated = false;
    } else options.at(-1)?.values.push(word);
  }
  return options;
}

function parseVerdict(option: string, target: string): FilterRule['verdict'] | null {
  if (NON_TERMINATING_TARGETS.has(target)) return null;
  if (target === 'RETURN') return 'return';
  if (DROP_TARGETS.has(target)) return 'drop';
  return target === 'ACCEPT' ? 'accept' : { to: target, returns: option === '-j' };
}

/** Parses `80` or `22,80:90`. Returns null for any other form. */
export function parsePorts(text: string): readonly PortRange[] | null {
  const ranges = text.split(',').map((range): PortRange => {
    const [first = Number.NaN, last = first] = range.split(':').map(Number);
    return [first, last];
  });
  return ranges.flat().some(Number.isNaN) ? null : ranges;
}
