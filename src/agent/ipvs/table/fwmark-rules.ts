/** The rules that give packets to a fwmark service's listeners its mark. Those of relays are in relay.ts. */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Protocol } from '../../../model/config/virtual-service.ts';

export interface FwmarkRule {
  readonly address: Address;
  readonly protocol: Protocol;
  /** 0: every port. */
  readonly port: number;
  readonly mark: number;
  /** Only TCP packets that open no connection. */
  readonly midstream?: boolean;
}

export function listFwmarkRules(config: Config): FwmarkRule[] {
  return config.services.flatMap(({ mark, listen }) =>
    mark === null ? [] : listen.map(({ address, protocol, port }) => ({ address, protocol, port, mark })),
  );
}
