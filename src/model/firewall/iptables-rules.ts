/** Parses a table from the output of `iptables -S` (iptables(8), iptables-extensions(8)). */

import { type Family, parseAddressRange } from '../address.ts';
import { QUOTED_PORT_EXPRESSIONS } from '../firewall-constants.ts';
import {
  type Condition,
  type FilterRule,
  normalizeProtocol,
  type PacketFilter,
  type PortRange,
  requireAll,
  UNKNOWN_CONDITION,
} from './packet-filter.ts';

/** The targets after which evaluation continues with the next rule. */
const NON_TERMINATING_TARGETS = /^(LOG|NFLOG|ULOG|(CONN)?(SEC)?MARK|CT|SET|TCPMSS|AUDIT|TRACE|CHECKSUM|DSCP|TOS|TEE)$/;
const DROP_TARGETS = new Set(['DROP', 'REJECT', 'TARPIT']);

/** Match extensions that restrict nothing by themselves; only their options do. */
const NEUTRAL_MATCHES =
  /^(tcp|udp|sctp|icmp6?|multiport|conntrack|state|comment|addrtype|pkttype|iprange|set|hl|ttl|u32)$/;

const HOOKS = { PREROUTING: 'raw', INPUT: 'input', FORWARD: 'forward' } as const;

/**
 * Parses the output of `iptables -S` into the filter for one base chain (a built-in chain, such as INPUT). Returns
 * undefined if the output does not contain that chain.
 * @param program - the command that printed the rules; a name that starts with `ip6` means IPv6 rules
 * @param base - the base chain: INPUT or FORWARD of the filter table, or PREROUTING of the raw table
 */
export function parseIptablesFilter(
  program: string,
  lines: readonly string[],
  base: keyof typeof HOOKS = 'INPUT',
): PacketFilter | undefined {
  const policy = lines.find((line) => line.startsWith(`-P ${base} `))?.split(' ')[2];
  if (policy === undefined) return undefined;
  const chains = new Map<string, FilterRule[]>([[base, []]]);
  for (const line of lines) {
    const [, command, chain, rest = ''] = /^-([NA]) (\S+)(.*)$/.exec(line) ?? [];
    if (chain === undefined) continue;
    const rules = chains.getOrInsert(chain, []);
    if (command === 'A') rules.push(...parseRule(parseOptions(splitWords(rest))));
  }
  const families: readonly Family[] = [program.startsWith('ip6') ? 6 : 4];
  const table = base === 'PREROUTING' ? 'raw' : 'filter';
  return {
    hook: HOOKS[base],
    families,
    program,
    table,
    base,
    drops: policy === 'DROP',
    chains: Object.fromEntries(chains),
  };
}

/** Splits on whitespace, but keeps quoted comments and log prefixes together. */
export function splitWords(text: string): string[] {
  return text.match(/"(?:\\.|[^"\\])*"|\S+/g) ?? [];
}

/** Returns an empty array for a rule that has no verdict. */
function parseRule(options: readonly Option[]): FilterRule[] {
  const targetIndex = options.findIndex(({ option }) => option === '-j' || option === '-g');
  const verdict = targetIndex < 0 ? null : parseVerdict(options.slice(targetIndex));
  if (verdict === null) return [];
  const conditions = options.slice(0, targetIndex).flatMap((option) => {
    if (option.option === '--icmp-type' || option.option === '--icmpv6-type') return parseIcmpType(option);
    const condition = parseCondition(option);
    return condition === null ? [] : [{ ...condition, isNegated: option.isNegated }];
  });
  return [{ conditions, verdict }];
}

function parseVerdict([jump, ...options]: readonly Option[]): FilterRule['verdict'] | null {
  const [target = ''] = jump?.values ?? [];
  if (target === 'NOTRACK' || options.some(({ option }) => option === '--notrack')) return 'notrack';
  if (NON_TERMINATING_TARGETS.test(target)) return null;
  if (target === 'RETURN') return 'return';
  if (DROP_TARGETS.has(target)) return 'drop';
  return target === 'ACCEPT' ? 'accept' : { to: target, returns: jump?.option === '-j' };
}

/** Returns null for an option that restricts nothing. */
function parseCondition({ option, values: [value = '', second = ''] }: Option): Condition | null {
  const names = value.toLowerCase().split(',');
  switch (option) {
    case '--comment':
      return null;
    case '-m':
      if (/^(rt|frag|hbh|dst|ah|esp|mh)$/.test(value)) return { field: 'extension', values: [value] };
      return NEUTRAL_MATCHES.test(value) ? null : UNKNOWN_CONDITION;
    case '-f':
      return { field: 'extension', values: ['frag'] };
    case '-p':
      return { field: 'protocol', values: [normalizeProtocol(value)] };
    case '-i':
    case '-o':
      return { field: option === '-i' ? 'inInterface' : 'outInterface', values: [value.replace(/\+$/, '*')] };
    case '-s':
    case '--src-range':
      return { field: 'source', values: requireAll([parseAddressRange(value)]) };
    case '-d':
    case '--dst-range':
      return { field: 'destination', values: requireAll([parseAddressRange(value)]) };
    case '--match-set':
      return second === 'src' ? { field: 'source', values: null } : UNKNOWN_CONDITION;
    case '--sport':
    case '--sports':
      return { field: 'sourcePort', values: parsePorts(value) };
    case '--dport':
    case '--dports':
      return { field: 'destinationPort', values: parsePorts(value) };
    case '--u32':
      return parseQuotedPort(value);
    case '--hl-eq':
    case '--ttl-eq':
      return { field: 'hopLimit', values: parsePorts(value) };
    case '--state':
    case '--ctstate':
      return { field: 'state', values: names };
    case '--dst-type':
    case '--pkt-type':
      return { field: 'destinationType', values: option === '--pkt-type' && value === 'unicast' ? null : names };
    case '--tcp-flags':
      return { field: 'tcpFlags', mask: names, values: second === 'NONE' ? [] : second.toLowerCase().split(',') };
    default:
      return UNKNOWN_CONDITION;
  }
}

/** Parses `any`, `TYPE` or `TYPE/CODE`. */
function parseIcmpType({ values: [value = ''], isNegated }: Option): Condition[] {
  const [type = '', code] = value.replace('any', '0:255').split('/');
  const typeCondition: Condition = { field: 'icmpType', values: parsePorts(type), isNegated };
  if (code === undefined) return [typeCondition];
  return isNegated ? [UNKNOWN_CONDITION] : [typeCondition, { field: 'icmpCode', values: parsePorts(code) }];
}

function parseQuotedPort(text: string): Condition {
  const [, expression, ports = ''] = /^"?([^=]*)=([^=]*?)"?$/.exec(text) ?? [];
  const isKnown = Object.values(QUOTED_PORT_EXPRESSIONS).some((known) => known === expression);
  return isKnown ? { field: 'quotedPort', values: parsePorts(ports) } : UNKNOWN_CONDITION;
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

/** Parses `80` or `22,80:90`. Returns null for any other form. */
export function parsePorts(text: string): readonly PortRange[] | null {
  const ranges = text.split(',').map((range): PortRange => {
    const [first = Number.NaN, last = first] = range.split(':').map(Number);
    return [first, last];
  });
  return ranges.flat().some(Number.isNaN) ? null : ranges;
}
