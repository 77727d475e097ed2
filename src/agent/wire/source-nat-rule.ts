/** A source NAT rule, in the form that the rule planner and the firewall backends share. */
import type { Address, Family, Ports } from '../../model/address.ts';

/** A rule for packets that leave the director. All conditions that are set must match. */
export interface SourceNatRule {
  readonly family: Family;
  /** An address or a network, like `destination`. */
  readonly source?: string;
  /** The destination address after IPVS has translated it. */
  readonly destination?: string;
  /** The address and port that the client has connected to. Port 0 matches every port. */
  readonly listener?: Ports & { readonly address: Address; readonly protocol: 'tcp' | 'udp' | 'sctp' };
  readonly mark?: number;
  /** If true, the rule matches only connections that a conntrack helper has announced. */
  readonly isExpected?: boolean;
  /** The new source address. `true` selects that of the outgoing interface, and null keeps the address. */
  readonly to: Address | true | null;
}
