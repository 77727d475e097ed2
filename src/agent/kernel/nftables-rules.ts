/**
 * Formats the agent's nftables table as input for `nft -f -`, and parses the table from the output of `nft -j list
 * table` (libnftables-json(5)). Does no I/O.
 */

import { formatPorts, getFamily, type Ports, PROTOCOL_NUMBERS, parseAddress } from '../../model/address.ts';
import type { MarkRule } from './firewall.ts';

export const NFT_TABLE = ['inet', 'lvs_agent'] as const;

/**
 * Builds an nft script that replaces a table with one base chain in one transaction, or removes the table if there are
 * no rules. The script adds the table first, so that the deletion cannot fail.
 */
export function buildNftTableScript(
  name: readonly string[],
  { type, hook, priority }: { readonly type: string; readonly hook: string; readonly priority: number | string },
  rules: readonly string[],
  sets: readonly string[] = [],
): string {
  const table = `table ${name.join(' ')}`;
  const removal = `add ${table}\ndelete ${table}\n`;
  if (rules.length === 0) return removal;
  const lines = rules.map((rule) => `    ${rule}\n`).join('');
  const head = `${removal}${table} {\n${sets.map((set) => `  set ${set}\n`).join('')}`;
  return `${head}  chain ${hook} {\n    type ${type} hook ${hook} priority ${priority}; policy accept;\n${lines}  }\n}\n`;
}

/** The chain runs in prerouting at mangle priority, because IPVS reads the mark later, in the input hook. */
export function buildNftScript(rules: readonly MarkRule[]): string {
  return buildNftTableScript(
    NFT_TABLE,
    { type: 'filter', hook: 'prerouting', priority: 'mangle' },
    rules.map(formatNftRule),
  );
}

function formatNftRule(rule: MarkRule): string {
  const { address, protocol, port, mark, midstream, sourceMac, inputDevice } = rule;
  const destination = `${getFamily(address) === 4 ? 'ip' : 'ip6'} daddr ${address}`;
  // Leave out the protocol match if the rule matches TCP flags, because the flags already imply TCP. nft omits such a
  // redundant match when it lists the rule.
  const anyPort = midstream ? [] : [`meta l4proto ${protocol}`];
  const ports = port === 0 ? anyPort : [`${protocol} dport ${formatPorts(rule)}`];
  const flags = midstream ? [`tcp flags & (${FLAGS.join(' | ')}) != syn`] : [];
  const origin = [
    ...(inputDevice === undefined ? [] : [`iifname "${inputDevice}"`]),
    ...(sourceMac === undefined ? [] : [`ether saddr ${sourceMac}`]),
  ];
  return [...origin, destination, ...ports, ...flags, `meta mark set ${mark}`].join(' ');
}

const FLAGS = ['fin', 'syn', 'rst', 'ack'] as const;

/**
 * Parses the output of `nft -j list table inet lvs_agent` and returns the rules in order. An undefined item stands for
 * a rule that another program added.
 * @throws SyntaxError if the text is not JSON
 */
export function parseNftRules(json: string): (MarkRule | undefined)[] {
  const listing = getField(JSON.parse(json), 'nftables');
  if (!Array.isArray(listing)) return [];
  return listing.flatMap((entry: unknown) => {
    const rule = getField(entry, 'rule');
    return rule === undefined ? [] : [parseRule(getField(rule, 'expr'))];
  });
}

function parseRule(expressions: unknown): MarkRule | undefined {
  const [first, ...others] = asList(expressions);
  const origin = parseOrigin(first);
  if (origin === undefined) return parseRuleWithoutOrigin(asList(expressions));
  const rule = parseRule(others);
  return rule === undefined ? undefined : { ...rule, ...origin };
}

function parseOrigin(expression: unknown): Pick<MarkRule, 'sourceMac' | 'inputDevice'> | undefined {
  const match = getField(expression, 'match');
  const value = getField(match, 'right');
  if (typeof value !== 'string' || getField(match, 'op') !== '==') return undefined;
  if (getField(match, 'left', 'meta', 'key') === 'iifname') return { inputDevice: value };
  const isEthernet = getField(match, 'left', 'payload', 'protocol') === 'ether';
  return isEthernet && getMatchedValue(expression, 'saddr') === value ? { sourceMac: value } : undefined;
}

function parseRuleWithoutOrigin(all: readonly unknown[]): MarkRule | undefined {
  const rest = all.filter((candidate) => !isMidstream(candidate));
  const midstream = rest.length < all.length;
  const [destination, ports, mangle] = rest.length === 2 && midstream ? [rest[0], ANY_TCP, rest[1]] : rest;
  const hasExpectedLength =
    all.length <= 4 && mangle !== undefined && rest.length <= 3 && all.length - rest.length <= 1;
  const rule = hasExpectedLength ? toMarkRule(destination, ports, mangle) : undefined;
  if (rule === undefined || !midstream) return rule;
  return rule.protocol === 'tcp' ? { ...rule, midstream } : undefined;
}

/** The JSON form of `meta l4proto tcp`. A match on TCP flags implies this protocol match. */
const ANY_TCP = { match: { op: '==', left: { meta: { key: 'l4proto' } }, right: 'tcp' } };

/**
 * Whether the expression matches TCP packets that do not open a connection. Depending on the nft version, the flags are
 * a list or are joined by `|`.
 */
function isMidstream(expression: unknown): boolean {
  const match = getField(expression, 'match');
  const [payload, mask] = asList(getField(match, 'left', '&'));
  const isFlags =
    getField(payload, 'payload', 'protocol') === 'tcp' && getField(payload, 'payload', 'field') === 'flags';
  const names = flattenFlags(mask);
  const isMask = names.length === FLAGS.length && FLAGS.every((flag) => names.includes(flag));
  return isFlags && isMask && getField(match, 'op') === '!=' && getField(match, 'right') === 'syn';
}

function flattenFlags(value: unknown): readonly unknown[] {
  const parts = getField(value, '|') ?? value;
  return Array.isArray(parts) ? parts.flatMap(flattenFlags) : [parts];
}

function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function toMarkRule(destination: unknown, ports: unknown, mangle: unknown): MarkRule | undefined {
  const address = getMatchedValue(destination, 'daddr');
  const parsed = typeof address === 'string' ? parseAddress(address) : undefined;
  const mark = getField(mangle, 'mangle', 'value');
  const isMark = getField(mangle, 'mangle', 'key', 'meta', 'key') === 'mark';
  const range = parsePorts(getMatchedValue(ports, 'dport'));
  const anyPort = getField(ports, 'match', 'left', 'meta', 'key') === 'l4proto';
  const listed = anyPort ? getField(ports, 'match', 'right') : getField(ports, 'match', 'left', 'payload', 'protocol');
  const protocol = (['tcp', 'udp', 'sctp'] as const).find(
    (name) => listed === name || listed === PROTOCOL_NUMBERS[name],
  );
  if (parsed === undefined || protocol === undefined || typeof mark !== 'number' || !isMark) return undefined;
  if (!anyPort && range === undefined) return undefined;
  return { address: parsed, protocol, port: 0, ...range, mark };
}

function parsePorts(value: unknown): Ports | undefined {
  if (typeof value === 'number') return { port: value };
  const [port, lastPort] = asList(getField(value, 'range'));
  return typeof port === 'number' && typeof lastPort === 'number' ? { port, lastPort } : undefined;
}

/** If the expression tests the named header field for equality, returns the value that the field must have. */
function getMatchedValue(expression: unknown, name: string): unknown {
  const match = getField(expression, 'match');
  const isThis = getField(match, 'left', 'payload', 'field') === name && getField(match, 'op') === '==';
  return isThis ? getField(match, 'right') : undefined;
}

function getField(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (inner, name) => (typeof inner === 'object' && inner !== null ? Reflect.get(inner, name) : undefined),
    value,
  );
}
