/**
 * Removes the TCP connections of blocked clients from the IPVS table. IPVS never sees them close, because their packets
 * are dropped. They would count as open for 15 minutes: for the schedulers and thresholds, and for a drain or failover
 * that waits for them.
 */
import type { Clock } from '../kernel/clock.ts';
import type { ClosedConnections } from '../kernel/expire-closed-connections.ts';
import type { SyncEndpoint } from '../kernel/local-sync-daemon.ts';
import type { Journal } from '../runtime/journal.ts';
import type { BlockRules } from '../wire/block.ts';

/** Until the MASTER has the rules too, connection sync could bring the entries back. */
const DELAY_MS = 2_000;

export interface ConnectionSweeperOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly closed: ClosedConnections;
}

export class ConnectionSweeper {
  readonly #options: ConnectionSweeperOptions;
  #dueMs: number | null = null;
  #isRunning = false;

  constructor(options: ConnectionSweeperOptions) {
    this.#options = options;
  }

  /** Requests a sweep. Requests that arrive before it starts share it. */
  schedule(): void {
    this.#dueMs ??= this.#options.clock.now() + DELAY_MS;
  }

  /**
   * @param rules - the rules that are in the kernel
   * @param endpoint - undefined if no sync daemon runs. The kernel then offers no way to remove an entry.
   */
  async sweepIfDue(rules: readonly BlockRules[], endpoint: SyncEndpoint | undefined): Promise<void> {
    const { clock, journal, closed } = this.#options;
    if (this.#isRunning || this.#dueMs === null || clock.now() < this.#dueMs) return;
    this.#dueMs = null;
    if (rules.length === 0 || endpoint === undefined) return;
    this.#isRunning = true;
    try {
      await closed.expireBlocked(rules, endpoint);
    } catch (error) {
      const message = `cannot remove the connections of blocked clients from the IPVS table: ${(error as Error).message}`;
      journal.log('warning', 'ipvs.expire_failed', message);
    } finally {
      this.#isRunning = false;
    }
  }
}
