/**
 * A model of firewall rules that describes both iptables and nftables. The rules matter for LVS traffic, because the
 * INPUT chain sees packets before IPVS does.
 */
import type { AddressRange, Family } from '../address.ts';

/** A base chain, with the chains of the same table that it may jump to. */
export interface PacketFilter {
  /** `raw` is a prerouting chain that runs before connection tracking. */
  readonly hook: 'raw' | 'input' | 'forward';
  readonly families: readonly Family[];
  /**
   * The command that manages this table, such as `nft` or `iptables-legacy`. Rules added with another command would go
   * into a separate table.
   */
  readonly program: string;
  /** The family and name of the nft table, such as `inet filter`, or `filter` for iptables. */
  readonly table: string;
  readonly base: string;
  /** Whether the policy of the base chain is drop. */
  readonly drops: boolean;
  readonly chains: Readonly<Record<string, readonly FilterRule[]>>;
}

/** A rule that has a verdict. It applies to a packet that meets all conditions. */
export interface FilterRule {
  readonly conditions: readonly Condition[];
  /** `unknown` leaves the decision to something that lvsctl cannot see, such as a program behind NFQUEUE. */
  readonly verdict: 'accept' | 'drop' | 'return' | 'notrack' | 'unknown' | Jump;
}

/** A condition holds if the packet's field has one of the values. `values` is null if they are not known. */
export type Condition = { readonly isNegated?: boolean } & (
  | { readonly field: NameField; readonly values: readonly string[] | null }
  | { readonly field: RangeField; readonly values: readonly PortRange[] | null }
  | { readonly field: 'source' | 'destination'; readonly values: readonly AddressRange[] | null }
  | { readonly field: 'tcpFlags'; readonly mask: readonly string[]; readonly values: readonly string[] }
  | { readonly field: 'unknown'; readonly values: null }
);

/**
 * Values are in lower case, except for interfaces. An interface that ends in `*` matches by prefix. `state` also has
 * `dnat` and `snat`. `extension` is an IPv6 extension header or a fragment.
 */
export type NameField =
  'family' | 'protocol' | 'state' | 'inInterface' | 'outInterface' | 'destinationType' | 'extension';

/** `quotedPort` is the source port of the packet that an ICMP error is about. */
export type RangeField = 'sourcePort' | 'destinationPort' | 'icmpType' | 'icmpCode' | 'quotedPort' | 'hopLimit';

export type PortRange = readonly [first: number, last: number];

export interface Jump {
  readonly to: string;
  /**
   * Whether evaluation continues after this rule if the target chain reaches no verdict. This is true for `jump` and
   * false for `goto`.
   */
  readonly returns: boolean;
}

export const UNKNOWN_CONDITION: Condition = { field: 'unknown', values: null };

/** Maps protocol numbers and aliases (protocols(5)) to the names used here. */
const PROTOCOLS: Readonly<Record<string, string>> = {
  '1': 'icmp',
  '4': 'ipip',
  '6': 'tcp',
  '17': 'udp',
  '47': 'gre',
  '41': 'ipv6',
  '51': 'ah',
  '58': 'icmpv6',
  '112': 'vrrp',
  '132': 'sctp',
  ipencap: 'ipip',
  ipv4: 'ipip',
  'ipv6-icmp': 'icmpv6',
  icmp6: 'icmpv6',
  carp: 'vrrp',
};

export function normalizeProtocol(protocol: string | number): string {
  return PROTOCOLS[protocol] ?? String(protocol);
}

/** Returns the values, or null if one of them could not be parsed. */
export function requireAll<Value>(values: readonly (Value | undefined)[]): Value[] | null {
  return values.includes(undefined) ? null : values.filter((value) => value !== undefined);
}

/** With the iptables backend, firewalld 1 dispatches in INPUT_ZONES, and firewalld 2 in INPUT_POLICIES. */
export function isFirewalld({ table, chains }: PacketFilter): boolean {
  const has = (chain: string): boolean => Object.hasOwn(chains, chain);
  return (
    table === 'inet firewalld' || (has('INPUT_direct') && ['INPUT_ZONES', 'INPUT_POLICIES', 'INPUT_dispatch'].some(has))
  );
}

export function formatFilter(filter: PacketFilter): string {
  const { program, table, base, hook } = filter;
  if (isFirewalld(filter)) return hook === 'forward' ? 'firewalld, forwarding' : 'firewalld';
  return program === 'nft' ? `nftables, table ${table}, chain ${base}` : `${program}, chain ${base}`;
}
