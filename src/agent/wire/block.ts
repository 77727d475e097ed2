/** The forms of a block that cross the agent's boundaries: the stored and synced record, and the firewall rules. */
import type { Address, Family, Ports } from '../../model/address.ts';

/** A block, or the marker of a block that has ended. Times are in epoch ms. */
export interface BlockRecord {
  /** The canonical text of the client network (model/config/client-network.ts). */
  readonly network: string;
  readonly owner: string;
  readonly reason: string | null;
  readonly since: number;
  /** When the block ends. null means never, and 0 marks a block that was removed. */
  readonly until: number | null;
}

/** The packets of a balanced service: those for a listener, where port 0 means any port, or those with a mark. */
export type BlockedTraffic =
  (Ports & { readonly address: Address; readonly protocol: 'tcp' | 'udp' | 'sctp' }) | { readonly mark: number };

/** Drops the `traffic` of one address family if it comes from one of the `networks`. No list is empty but `exempt`. */
export interface BlockRules {
  readonly family: Family;
  /** These networks do not overlap. */
  readonly networks: readonly string[];
  readonly exempt: readonly Address[];
  readonly traffic: readonly BlockedTraffic[];
}
