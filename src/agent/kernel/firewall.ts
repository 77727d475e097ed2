/**
 * The interface for the firewall rules that mark packets. The marks are used by fwmark services, to forward
 * connections to the previous MASTER during a hand-over, and for local delivery on a director that is also a
 * realserver. The interface also covers the rules for source NAT, blocked clients, connection sync, connection tracking
 * and refusals. The agent has its own nftables tables or iptables-legacy chains and replaces each atomically.
 */
import type { Address, Family, Ports } from '../../model/address.ts';
import type { BlockRules } from '../wire/block.ts';
import type { SourceNatRule } from '../wire/source-nat-rule.ts';
import type { KernelError } from './kernel-error.ts';
import type { RuleGroup } from './listed-rules.ts';

export interface MarkRule {
  readonly address: Address;
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  /** The destination port. 0 matches every port. */
  readonly port: number;
  /** If set, the rule matches the range from `port` to this port. */
  readonly lastPort?: number | undefined;
  /** The firewall mark to set. It replaces the packet's whole mark, because ip_vs compares all 32 bits. */
  readonly mark: number;
  /**
   * If true, the rule matches only TCP packets that do not open a connection (`! --syn`). By default every packet
   * matches.
   */
  readonly midstream?: boolean;
  /** If set, the rule matches only frames from this MAC address, which is written in lower case. */
  readonly sourceMac?: string;
  /** If set, the rule matches only packets that arrive on this interface. */
  readonly inputDevice?: string;
}

export type ListenerMatch = Pick<MarkRule, 'address' | 'protocol' | 'port' | 'lastPort'>;

/** Where the connection sync messages arrive. */
export interface SyncChannel {
  readonly device: string;
  readonly group: Address;
  readonly port: number;
}

/** A rule of a MASTER that may be cut off (refusal-scripts.ts). `address` is a VIP, or for a reply its realserver. */
export type GuardRule =
  | { readonly kind: 'refusal'; readonly address: Address }
  | ({ readonly kind: 'reply' } & Pick<MarkRule, 'address' | 'protocol' | 'port'>)
  | { readonly kind: 'delay'; readonly address: Address; readonly seconds: number };

/** A rule for packets to the director itself. All conditions that are set must match. Ports need `protocol`. */
export interface InputRule {
  readonly family: Family;
  readonly device?: string;
  readonly source?: Address;
  readonly destination?: Address;
  readonly protocol?: 'tcp' | 'udp';
  readonly sourcePorts?: Ports;
  readonly port?: number;
  /** If set, the rule matches only packets that have no conntrack entry and are not a SYN. */
  readonly isUnknown?: true;
  readonly verdict: 'return' | 'drop';
}

export interface Firewall {
  /** Replaces the agent's rules with these, in this order. An empty list removes the agent's table or chain. */
  apply(rules: readonly MarkRule[]): Promise<KernelError | undefined>;
  /**
   * Returns the rules in the agent's table or chain, except those that another program has inserted.
   * @throws KernelError
   */
  read(): Promise<readonly MarkRule[]>;
  /**
   * Whether the agent's table or chain contains exactly these rules.
   * @throws KernelError
   */
  hasExactly(rules: readonly MarkRule[]): Promise<boolean>;
  readonly sourceNat: RuleGroup<SourceNatRule>;
  /** The rules that drop the packets of blocked clients, with one item for each address family. */
  readonly blocks: RuleGroup<BlockRules>;
  /** The rules that drop this director's own connection sync messages. */
  readonly syncEchoes: RuleGroup<SyncChannel>;
  /** The rules that admit only the other directors to the sync tunnel and to conntrackd. */
  readonly peers: RuleGroup<InputRule>;
  /** The rules that hold back the replies of source NAT connections until a new MASTER has restored them. */
  readonly heldReplies: RuleGroup<InputRule>;
  /** The rules that keep requests out of connection tracking. */
  readonly untracked: RuleGroup<ListenerMatch>;
  /** The rules that keep a MASTER that is cut off from breaking connections. */
  readonly guard: RuleGroup<GuardRule>;
}

export function areSameRules(left: readonly (MarkRule | undefined)[], right: readonly MarkRule[]): boolean {
  return (
    left.length === right.length &&
    right.every(({ address, protocol, port, lastPort, mark, midstream = false, sourceMac, inputDevice }, index) => {
      const other = left[index];
      const isSamePorts = other?.port === port && other.lastPort === lastPort;
      const isSameMatch = isSamePorts && other.address === address && other.protocol === protocol;
      const isSameOrigin = other?.sourceMac === sourceMac && other?.inputDevice === inputDevice;
      return isSameMatch && isSameOrigin && other.mark === mark && (other.midstream ?? false) === midstream;
    })
  );
}
