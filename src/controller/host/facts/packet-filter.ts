/**
 * A model of firewall rules that describes both iptables and nftables. The rules matter for LVS traffic, because the
 * INPUT chain sees packets before IPVS does.
 */
import type { Family } from '../../../model/address.ts';

/** A base chain on the input or forward hook, with the chains of the same table that it may jump to. */
export interface PacketFilter {
  readonly hook: 'input' | 'forward';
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

/**
 * The conditions and verdict of a firewall rule. A null condition matches everything. The parsers create no FilterRule
 * for rules that have no verdict or apply only to loopback.
 */
export interface FilterRule {
  readonly families: readonly Family[] | null;
  readonly protocols: readonly string[] | null;
  /** Destination port ranges, or type ranges for ICMPv6. */
  readonly ports: readonly PortRange[] | null;
  /** Connection tracking states, in lower case. */
  readonly states: readonly string[] | null;
  /** Name of the ingress interface. A trailing `+` (iptables) or `*` (nft) matches by prefix. */
  readonly interface: string | null;
  /**
   * True if the rule has conditions besides family, protocol, port and state, such as a source, an interface or a rate
   * limit.
   */
  readonly isNarrow: boolean;
  readonly verdict: 'accept' | 'drop' | 'return' | Jump;
}

export type PortRange = readonly [first: number, last: number];

export interface Jump {
  readonly to: string;
  /**
   * Whether evaluation continues after this rule if the target chain reaches no verdict. This is true for `jump` and
   * false for `goto`.
   */
  readonly returns: boolean;
}

export const MATCH_ALL: Omit<FilterRule, 'verdict'> = {
  families: null,
  protocols: null,
  ports: null,
  states: null,
  interface: null,
  isNarrow: false,
};

/** Maps protocol numbers and aliases (protocols(5)) to the names used here. */
const PROTOCOLS: Readonly<Record<string, string>> = {
  '4': 'ipip',
  '6': 'tcp',
  '17': 'udp',
  '47': 'gre',
  '41': 'ipv6',
  '58': 'icmpv6',
  '112': 'vrrp',
  '132': 'sctp',
  ipencap: 'ipip',
  'ipv6-icmp': 'icmpv6',
  icmp6: 'icmpv6',
  carp: 'vrrp',
};

export function normalizeProtocol(protocol: string | number): string {
  return PROTOCOLS[protocol] ?? String(protocol);
}
