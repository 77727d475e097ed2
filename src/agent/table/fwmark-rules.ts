/** Lists the firewall rules that mark packets for fwmark services. The rules for hand-overs are in failover-connection-relay.ts. */

import type { Address } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import type { Protocol } from '../../model/config/listen-address-schema.ts';

export interface FwmarkRule {
  readonly address: Address;
  readonly protocol: Protocol;
  /** The destination port. 0 matches every port. */
  readonly port: number;
  /** If set, the rule matches the range from `port` to this port. */
  readonly lastPort?: number | undefined;
  readonly mark: number;
  /** If true, the rule matches only TCP packets that do not open a connection. */
  readonly midstream?: boolean;
  /** If set, the rule matches only frames from this MAC address. */
  readonly sourceMac?: string;
  /** If set, the rule matches only packets that arrive on this interface. */
  readonly inputDevice?: string;
}

export function listFwmarkRules(config: Config): FwmarkRule[] {
  return config.services.flatMap(({ mark, externalMark, listen }) =>
    mark === null || externalMark !== undefined ? [] : listen.map((listener) => ({ ...listener, mark })),
  );
}
