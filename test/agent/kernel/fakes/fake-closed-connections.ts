/** Remembers what was to be forgotten. */

import type { ClosedConnections, SyncPlace } from '../../../../src/agent/kernel/closed-connections.ts';
import type { Address } from '../../../../src/model/address.ts';

export class FakeClosedConnections implements ClosedConnections {
  readonly orders: (SyncPlace & { readonly vips: readonly Address[] })[] = [];

  async forget(vips: readonly Address[], place: SyncPlace): Promise<void> {
    this.orders.push({ vips, ...place });
  }
}
