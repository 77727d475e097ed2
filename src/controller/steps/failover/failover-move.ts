/** The unit of a planned failover. */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Endpoint } from '../../host/facts/established-connections.ts';

/** VRRP instances that move together. */
export interface FailoverMove {
  /** The names of the instances: one name, all members of a sync group, or those of all `parts`. */
  readonly instances: readonly string[];
  readonly from: string;
  readonly to: string;
  /** The other directors, which must be prevented from becoming MASTER during the move. */
  readonly others: readonly string[];
  /**
   * The VIPs and ports of the affected DR and TUN services. After the hand-over, the new MASTER may receive packets of
   * a connection that IPVS has not synced to it yet. It forwards those packets to the old MASTER.
   */
  readonly relayed: readonly Endpoint[];
  /**
   * The VIPs and ports of the affected NAT services and services on an external mark. Their connections survive the
   * hand-over only if IPVS has synced them to the new MASTER. Services whose source NAT connections are lost anyway are in
   * neither list.
   */
  readonly translated: readonly Endpoint[];
  /** The affected services with `source_nat: true`, whose TCP connections the new MASTER resets. */
  readonly resetServices?: readonly string[];
  /** Set if the new MASTER restores source NAT connections. */
  readonly restoresSourceNat?: true;
  /** Set if the persistence templates or conntrackd's entries must be up to date first. */
  readonly hasPersistence?: true;
  readonly hasConntrackd?: true;
  /** One message for each kind of connection that the hand-over cannot keep or cannot count. */
  readonly caveats?: readonly string[];
  /** Set for a batch (batch-moves.ts): the move of each instance or sync group in it. */
  readonly parts?: readonly FailoverMove[];
}

export function listHandOverAddresses(
  { directors }: Pick<Config, 'directors'>,
  { from }: FailoverMove,
): Record<'oldAddresses' | 'directorAddresses', Address[]> {
  const list = (some: Config['directors']): Address[] => some.flatMap(({ dips }) => dips.map(({ address }) => address));
  return { oldAddresses: list(directors.filter(({ name }) => name === from)), directorAddresses: list(directors) };
}
