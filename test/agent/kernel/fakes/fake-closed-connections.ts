/** A fake {@link ClosedConnections} that records the expiry requests. */

import type { ClosedConnections, SyncEndpoint } from '../../../../src/agent/kernel/expire-closed-connections.ts';
import type { Address } from '../../../../src/model/address.ts';

export class FakeClosedConnections implements ClosedConnections {
  readonly requests: (SyncEndpoint & { readonly vips: readonly Address[] })[] = [];

  async expire(vips: readonly Address[], endpoint: SyncEndpoint): Promise<void> {
    this.requests.push({ vips, ...endpoint });
  }
}
