/** Parses the output of `iptables -t nat -S` (iptables(8), iptables-extensions(8)). */
import { parseAddress } from '../address.ts';
import { type Option, parseOptions, parsePorts, splitWords } from './iptables-rules.ts';
import type { NatCondition, NatMatch, NatRule, NatTable } from './nat-rule.ts';
import { normalizeProtocol } from './packet-filter.ts';

const TRANSLATING_TARGETS = new Set(['DNAT', 'REDIRECT', 'NETMAP']);
/** Match extensions that restrict nothing by themselves; only their options do. */
const NEUTRAL_MATCHES = new Set([
  'tcp',
  'udp',
  'sctp',
  'multiport',
  'addrtype',
  'iprange',
  'conntrack',
  'state',
  'comment',
]);

/** @param program - the command that printed the rules; `ip6tables` implies IPv6 */
export function parseIptablesNat(program: string, lines: readonly string[]): NatTable[] {
  const chains = new Map<string, NatRule[]>([['PREROUTING', []]]);
  for (const line of lines) if (line.startsWith('-N ')) chains.set(line.slice('-N '.length), []);
  for (const line of lines) {
    const [command, chain = '', ...words] = splitWords(line);
    if (command === '-A') chains.get(chain)?.push(...parseRule(line, parseOptions(words), chains));
  }
  const families = [program.startsWith('ip6') ? 6 : 4] as const;
  return [{ program, table: 'nat', families, base: 'PREROUTING', chains: Object.fromEntries(chains) }];
}

/** Returns no rule for a target such as LOG or MARK, after which the evaluation continues. */
function parseRule(text: string, options: readonly Option[], chains: ReadonlyMap<string, unknown>): NatRule[] {
  const at = options.findIndex(({ option }) => option === '-j' || option === '-g');
  const target = options[at]?.values[0] ?? '';
  const conditions = parseIptablesConditions(options.slice(0, at));
  if (TRANSLATING_TARGETS.has(target))
    return [{ text, conditions, verdict: 'translate', ...parseTarget(target, options.slice(at)) }];
  if (target === 'ACCEPT') return [{ text, conditions, verdict: 'end' }];
  if (target === 'RETURN') return [{ text, conditions, verdict: 'return' }];
  return chains.has(target)
    ? [{ text, conditions, verdict: { to: target, returns: options[at]?.option === '-j' } }]
    : [];
}

/** Of a port range, the first port stands for all. */
function parseTarget(kind: string, options: readonly Option[]): Pick<NatRule, 'target'> {
  const getValue = (name: string): string => options.find(({ option }) => option === name)?.values[0] ?? '';
  const text = kind === 'REDIRECT' ? `:${getValue('--to-ports')}` : getValue('--to-destination');
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([\d.]*))(?::(\d*)[\d/-]*)?$/.exec(text) ?? [];
  const written = bracketed ?? plain ?? text;
  const address = parseAddress(written);
  if (text === '' || (written !== '' && address === undefined)) return {};
  return { target: { ...(address && { address }), ...(port && { port: Number(port) }) } };
}

/** @param options - the options of a rule before its target */
export function parseIptablesConditions(options: readonly Option[]): NatCondition[] {
  return options.flatMap(({ option, values: [value = ''], isNegated }): NatCondition[] => {
    const isNeutral = option === '--comment' || (option === '-m' && NEUTRAL_MATCHES.has(value));
    return isNeutral ? [] : [{ ...parseMatch(option, value), isNegated }];
  });
}

function parseMatch(option: string, value: string): NatMatch {
  if (option === '-d' || option === '--dst-range') return { field: 'destination', values: [value] };
  if (option === '-p') return { field: 'protocol', values: [normalizeProtocol(value)] };
  if (option === '-i') return { field: 'interface', values: [value] };
  if (option === '--dst-type') return { field: 'destination-type', values: value.toLowerCase().split(',') };
  if (/^--(ct)?state$/.test(option)) return { field: 'state', values: value.toLowerCase().split(',') };
  const ranges = /^--dports?$/.test(option) ? parsePorts(value) : null;
  return ranges === null ? { field: 'unknown' } : { field: 'port', ranges };
}
