/** A fake {@link ClosedConnections} that records the expiry requests. */

import type { ClosedConnections } from '../../../../src/agent/kernel/expire-closed-connections.ts';
import type { SyncEndpoint } from '../../../../src/agent/kernel/local-sync-daemon.ts';
import type { BlockRules } from '../../../../src/agent/wire/block.ts';
import type { Address } from '../../../../src/model/address.ts';

export class FakeClosedConnections implements ClosedConnections {
  readonly requests: (SyncEndpoint & { readonly vips: readonly Address[] })[] = [];
  /** The networks of each request to expire the connections of blocked clients. */
  readonly sweeps: string[][] = [];

  async expireBlocked(rules: readonly BlockRules[]): Promise<void> {
    this.sweeps.push(rules.flatMap(({ networks }) => networks));
  }

  /** The filter of each request to expire selected entries, and of each reset of clients. */
  readonly selections = [];
  readonly resets = [];

  async expireSelected(select): Promise<void> {
    this.selections.push(select);
  }

  /** The entries that have been deleted on all directors. */
  readonly ended = [];

  async end(entries) {
    this.ended.push(...entries);
  }

  async prepareReset(select) {
    return () => void this.resets.push(select);
  }

  async expire(vips: readonly Address[], endpoint: SyncEndpoint): Promise<void> {
    this.requests.push({ vips, ...endpoint });
  }
}
