/** Remembers what was to be forgotten. */

import type { ClosedConnections, SyncEndpoint } from '../../../../src/agent/kernel/closed-connections.ts';
import type { Address } from '../../../../src/model/address.ts';

export class FakeClosedConnections implements ClosedConnections {
  readonly requests: (SyncEndpoint & { readonly vips: readonly Address[] })[] = [];

  async expire(vips: readonly Address[], endpoint: SyncEndpoint): Promise<void> {
    this.requests.push({ vips, ...endpoint });
  }
}
