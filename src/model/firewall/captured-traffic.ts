/**
 * Finds a DNAT or redirect rule that takes the requests for an address. Such rules run on the prerouting hook, and IPVS
 * runs later, on the input hook, so IPVS never sees these requests.
 */

import {
  type Address,
  compareAddresses,
  formatListenAddress,
  getFamily,
  isInNetwork,
  parseAddress,
} from '../address.ts';
import type { NatCondition, NatRule, NatTable } from './nat-rule.ts';

/** The first packet of a connection to a local address. */
export interface IncomingRequest {
  readonly protocol: string;
  readonly address: Address;
  /** 0 stands for any port. */
  readonly port: number;
  /** The end of a port range that starts at `port`. */
  readonly lastPort?: number | undefined;
  /** The interface on which the packet arrives, or undefined if that is not known. */
  readonly device: string | undefined;
}

export interface Capture {
  readonly table: NatTable;
  readonly rule: NatRule;
  /** False if the rule takes only some requests, or if it depends on a condition that lvsctl does not understand. */
  readonly isCertain: boolean;
}

type Truth = boolean | 'maybe';

/** The kernel allows no deeper jumps (NFT_JUMP_STACK_SIZE). */
const MAX_DEPTH = 16;

export function findCapture(tables: readonly NatTable[], request: IncomingRequest): Capture | undefined {
  const captures = tables
    .filter(({ families }) => families.includes(getFamily(request.address)))
    .flatMap((table) => {
      const fates = listFates(table, table.base, request, 0);
      const rules = fates.filter((fate) => typeof fate === 'object');
      return rules.slice(0, 1).map((rule) => ({ table, rule, isCertain: rules.length === fates.length }));
    });
  return captures.find(({ isCertain }) => isCertain) ?? captures[0];
}

/** What can happen to the request in a chain: a rule translates it, it passes unchanged, or it returns to the caller. */
type Fate = NatRule | 'end' | 'return';

function listFates(table: NatTable, chain: string, request: IncomingRequest, depth: number): Fate[] {
  const rules = depth < MAX_DEPTH && Object.hasOwn(table.chains, chain) ? table.chains[chain] : [];
  const fates: Fate[] = [];
  for (const rule of rules ?? []) {
    const matches = matchesRule(rule, request);
    if (matches === false) continue;
    const { verdict } = rule;
    const own = listRuleFates(table, rule, request, depth);
    const continues = typeof verdict === 'object' && verdict.returns && own.includes('return');
    fates.push(...own.filter((fate) => !(continues && fate === 'return')));
    if (matches === true && !continues) return fates;
  }
  return [...fates, 'return'];
}

function listRuleFates(table: NatTable, rule: NatRule, request: IncomingRequest, depth: number): Fate[] {
  const { verdict } = rule;
  if (typeof verdict === 'object') return listFates(table, verdict.to, request, depth + 1);
  return [verdict === 'translate' ? rule : verdict];
}

function matchesRule({ conditions }: NatRule, request: IncomingRequest): Truth {
  const results = conditions.map((condition) => {
    const result = matchesCondition(condition, request);
    return result === 'maybe' ? result : result !== condition.isNegated;
  });
  return !results.includes(false) && (results.includes('maybe') ? 'maybe' : true);
}

function matchesCondition(
  condition: NatCondition,
  { protocol, address, port, lastPort, device }: IncomingRequest,
): Truth {
  switch (condition.field) {
    case 'destination':
      return condition.values.some((value) => containsAddress(value, address));
    case 'port':
      return port === 0 ? 'maybe' : matchesPorts(condition.ranges, port, lastPort ?? port);
    case 'protocol':
      return condition.values.includes(protocol);
    case 'family':
      return condition.values.includes(`ipv${getFamily(address)}`);
    case 'interface':
      return device === undefined ? 'maybe' : condition.values.some((name) => matchesInterface(name, device));
    case 'destination-type':
      return condition.values.includes('local');
    case 'state':
      return condition.values.includes('new');
    case 'unknown':
      return 'maybe';
  }
}

function matchesPorts(ranges: readonly (readonly [number, number])[], port: number, lastPort: number): Truth {
  if (ranges.some(([first, last]) => first <= port && lastPort <= last)) return true;
  return ranges.some(([first, last]) => first <= lastPort && port <= last) && 'maybe';
}

function containsAddress(value: string, address: Address): boolean {
  const [network = '', prefixLength] = value.split('/');
  const [first, last = first] = network.split('-').map(parseAddress);
  if (first === undefined || last === undefined) return false;
  if (prefixLength !== undefined) return isInNetwork(address, first, Number(prefixLength));
  return compareAddresses(first, address) <= 0 && compareAddresses(address, last) <= 0;
}

/** A trailing `+` (iptables) or `*` (nft) matches by prefix. */
function matchesInterface(name: string, device: string): boolean {
  return /[+*]$/.test(name) ? device.startsWith(name.slice(0, -1)) : name === device;
}

export function describeCapture({ table, rule, isCertain }: Capture, request: IncomingRequest): string {
  const endpoint = request.port === 0 ? request.address : formatListenAddress(request);
  const effect = isCertain ? 'takes the requests' : 'may take requests';
  return `a NAT rule ${effect} for ${endpoint} before IPVS sees them (${table.program}: ${rule.text})`;
}

export const CAPTURE_FIX =
  "Delete the rule, or limit it to the director's own address, also in the configuration that loads it at boot. For a container, publish the port on that address only.";
