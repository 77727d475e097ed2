/** A common form of the NAT rules of iptables and nftables. */
import type { Address, Family } from '../address.ts';
import type { Jump, PortRange } from './packet-filter.ts';

/** One base chain of type nat on the prerouting hook, with the chains that it can jump to. */
export interface NatTable {
  /** The command that manages the rules, such as `iptables-legacy` or `nft`. */
  readonly program: string;
  /** The table, with its family for nftables: `nat` or `inet firewalld`. */
  readonly table: string;
  readonly families: readonly Family[];
  readonly base: string;
  readonly chains: Readonly<Record<string, readonly NatRule[]>>;
}

export interface NatRule {
  /** Identifies the rule in messages. */
  readonly text: string;
  readonly conditions: readonly NatCondition[];
  /** `translate` is DNAT or a redirect. `end` is any other verdict that ends the base chain. */
  readonly verdict: 'translate' | 'end' | 'return' | Jump;
  /** What a `translate` rule changes. Absent if that is not one address or the host itself. */
  readonly target?: { readonly address?: Address; readonly port?: number };
}

export type NatMatch =
  /** Each value is an address, a network (`10.0.0.0/8`) or a range (`10.0.0.1-10.0.0.9`). */
  | { readonly field: 'destination'; readonly values: readonly string[] }
  | { readonly field: 'port'; readonly ranges: readonly PortRange[] }
  /** The values of `destination-type` are in lower case, such as `local`. */
  | {
      readonly field: 'protocol' | 'interface' | 'family' | 'destination-type' | 'state';
      readonly values: readonly string[];
    }
  /** A condition that holds for some clients only, or that is not understood. */
  | { readonly field: 'unknown' };

export type NatCondition = NatMatch & { readonly isNegated: boolean };
